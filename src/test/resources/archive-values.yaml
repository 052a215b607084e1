# An archive in S3, and a restore from it.
archive:
  url: s3://logs/orders
  endpoint: http://s3.storage.svc:8333
  region: eu-central-1
  addressingStyle: virtual
  caConfigMap: store-ca
  existingSecret: s3
restore:
  url: s3://logs/orders
  toSequence: 12000000
  era: 0
