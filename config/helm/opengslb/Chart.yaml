apiVersion: v2
name: opengslb
description: The agent of opengslb for a Kubernetes cluster, and optionally an overwatch
type: application
version: 0.9.0
appVersion: 0.9.0
# UDP and TCP in one Service of type LoadBalancer, and unhealthyPodEvictionPolicy.
kubeVersion: ">=1.27.0-0"
