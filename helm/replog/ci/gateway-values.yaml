# A gateway leads to the release. Requires the Gateway API.
httpRoute:
  parentRefs:
    - name: public
      namespace: gateways
  hostnames: [log.example.com]
security:
  allowAnonymous: true
