# For a cluster on one machine (kind, minikube): the image is loaded into the nodes, never pulled.
#   BUILDX_NO_DEFAULT_ATTESTATIONS=1 docker build -t replog:0.14.0 . && kind load docker-image replog:0.14.0 --name replog
#   helm install replog helm/replog -n replog --create-namespace -f k8s/kind-values.yaml
image:
  repository: replog
  tag: 0.14.0
  pullPolicy: IfNotPresent
# for trials: PUT /faults makes a pod slow, failing or cut off
faults:
  enabled: true
persistence:
  size: 256Mi
  # nothing is left behind when the release goes
  retention:
    whenDeleted: Delete
    whenScaled: Delete
