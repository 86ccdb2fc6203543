apiVersion: v2
name: dkron
description: A distributed job scheduler
type: application
version: 1.3.0
appVersion: "1.3.0"
kubeVersion: ">=1.25.0-0"
