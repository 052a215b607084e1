apiVersion: v2
name: replog
description: An ordered, replicated, durable log behind a plain HTTP API, where every append says how many copies it wants
type: application
version: 0.14.0
# the release of the program, and the image's tag unless image.tag says otherwise
appVersion: "0.14.0"
# 1.28 is the first release with the label apps.kubernetes.io/pod-index. Before 1.28.5, a StatefulSet never replaces an
# evicted pod that has ended with 0. "-0" admits versions with a suffix, such as 1.28.5-gke.1. 1.20.0 is the version that
# some builds of helm assume for `helm template` and `helm lint`, which have no cluster.
kubeVersion: ">=1.28.5-0 || 1.20.0"
keywords:
  - log
  - replication
  - consensus
  - durable
# src/main/resources/pages/icon.svg
icon: data:image/svg+xml;base64,PHN2ZyB4bWxucz0iaHR0cDovL3d3dy53My5vcmcvMjAwMC9zdmciIHZpZXdCb3g9IjAgMCAzMiAzMiI+PHJlY3Qgd2lkdGg9IjMyIiBoZWlnaHQ9IjMyIiByeD0iNyIgZmlsbD0iIzFmNWZiZiIvPjxnIGZpbGw9IiNmZmYiPjxyZWN0IHg9IjYiIHk9IjciIHdpZHRoPSIyMCIgaGVpZ2h0PSI0IiByeD0iMiIvPjxyZWN0IHg9IjYiIHk9IjE0IiB3aWR0aD0iMjAiIGhlaWdodD0iNCIgcng9IjIiIG9wYWNpdHk9Ii44Ii8+PHJlY3QgeD0iNiIgeT0iMjEiIHdpZHRoPSIxMiIgaGVpZ2h0PSI0IiByeD0iMiIgb3BhY2l0eT0iLjYiLz48L2c+PC9zdmc+
annotations:
  artifacthub.io/category: streaming-messaging
  artifacthub.io/license: Apache-2.0
