# Create the cluster with: kind create cluster --config kind-config.yaml
# It has three workers in three zones, so each copy of the log is on its own node and in its own zone.
# The image is built for kind 0.34.
# With "too many open files" on Linux, run:
#   sudo sysctl fs.inotify.max_user_watches=524288 fs.inotify.max_user_instances=512
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: replog
nodes:
  - role: control-plane
    image: kindest/node:v1.38.0@sha256:c5e78f4b27a62c386aa83d7eb06611c86cba355c32b4dfd0cd22cadeab894010
  - role: worker
    image: kindest/node:v1.38.0@sha256:c5e78f4b27a62c386aa83d7eb06611c86cba355c32b4dfd0cd22cadeab894010
    labels:
      topology.kubernetes.io/zone: zone-a
  - role: worker
    image: kindest/node:v1.38.0@sha256:c5e78f4b27a62c386aa83d7eb06611c86cba355c32b4dfd0cd22cadeab894010
    labels:
      topology.kubernetes.io/zone: zone-b
  - role: worker
    image: kindest/node:v1.38.0@sha256:c5e78f4b27a62c386aa83d7eb06611c86cba355c32b4dfd0cd22cadeab894010
    labels:
      topology.kubernetes.io/zone: zone-c
