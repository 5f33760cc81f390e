{{- /* Rejects values that contradict each other or the installed release. Renders nothing. */}}
{{- $name := include "kz.name" . }}
{{- with .Values }}
{{- if not (or .kafka.enabled .zookeeper.enabled) }}
  {{- fail "Set kafka.enabled or zookeeper.enabled" }}
{{- else if eq .zookeeper.enabled (not (empty .externalZookeeper)) }}
  {{- fail "Set externalZookeeper and zookeeper.enabled=false together" }}
{{- else if and .scram.secretName (not .tls.secretName) }}
  {{- fail "scram.secretName requires tls.secretName, which protects ZooKeeper and the brokers' own listener" }}
{{- else if and .scram.acls (not .scram.secretName) }}
  {{- fail "scram.acls requires scram.secretName" }}
{{- else if and (or .scram.secretName .kafka.external.enabled) (not .kafka.enabled) }}
  {{- fail "scram and kafka.external apply only to Kafka, but kafka.enabled is false" }}
{{- else if and .kafka.external.enabled (eq .kafka.external.type "LoadBalancer") (not (contains "{id}" .kafka.external.host)) }}
  {{- fail "With LoadBalancer, set kafka.external.host to a name that contains {id}, such as kafka-{id}.example.com" }}
{{- end }}
{{- end }}

{{- /* Servers with and without TLS cannot talk to each other, so a rollout would split the cluster. */}}
{{- range list "kafka" "zookeeper" }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-%s" $name .) }}
{{- if ne (dig "metadata" "annotations" "kz/tls" "" .) (empty $.Values.tls.secretName | not | toString) }}
  {{- fail "TLS cannot be turned on or off while servers run. Uninstall the release, which keeps the volumes, and install it again" }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Servers that disagree about the members can form two quorums, and empty servers do not vote. */}}
{{- if .Values.zookeeper.enabled }}
{{- $count := int .Values.zookeeper.replicas }}
{{- $claim := printf "data-%s-zookeeper-" $name }}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print $claim 0) }}
{{- $recorded := dig "metadata" "annotations" "kz/zookeeper-servers" "" . }}
{{- if ne $recorded (toString $count) }}
  {{- fail (printf "zookeeper.replicas is %d, but the volume %s0 belongs to an ensemble of %s. See \"Change the number of ZooKeeper servers\" in docs/kubernetes.md" $count $claim $recorded) }}
{{- end }}
{{- $existing := 0 }}
{{- range until $count }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print $claim .) }}{{ $existing = add1 $existing }}{{ end }}
{{- end }}
{{- if le (mul 2 $existing) $count }}
  {{- fail (printf "Only %d of the %d ZooKeeper servers have a volume, which is not a quorum. See \"Replace a volume\" in docs/kubernetes.md" $existing $count) }}
{{- end }}
{{- end }}
{{- end }}
