apiVersion: v2
name: drover
description: A durable disaster-recovery engine for Kubernetes, on Temporal
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: '>=1.31.0-0'
keywords: [disaster-recovery, failover, temporal, workflow]
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: 'true'
