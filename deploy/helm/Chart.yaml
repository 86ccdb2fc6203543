apiVersion: v2
name: dkron
description: A distributed job scheduler
type: application
version: 2.0.0
appVersion: "2.0.0"
kubeVersion: ">=1.25.0-0"
