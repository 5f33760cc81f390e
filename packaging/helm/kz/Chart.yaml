apiVersion: v2
name: kz
description: ZooKeeper, Kafka brokers and a web console, from kz's image
type: application
version: 0.6.0
appVersion: "0.6.0"
kubeVersion: ">=1.28.0-0"
keywords: [kafka, zookeeper]
