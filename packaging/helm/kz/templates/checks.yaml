{{- /* Rejects values that contradict each other or the installed release. Renders nothing. */}}
{{- $name := include "kz.name" . }}
{{- $remove := .Values.scram.remove | default "" }}
{{- with .Values }}
{{- if not (or .kafka.enabled .zookeeper.enabled) }}
  {{- fail "Set kafka.enabled or zookeeper.enabled" }}
{{- else if eq .zookeeper.enabled (not (empty .externalZookeeper)) }}
  {{- fail "Set externalZookeeper and zookeeper.enabled=false together" }}
{{- else if and .scram.secretName (not .tls.secretName) }}
  {{- fail "scram.secretName requires tls.secretName, which protects ZooKeeper and the brokers' own listener" }}
{{- else if and .scram.acls (not .scram.secretName) }}
  {{- fail "scram.acls requires scram.secretName" }}
{{- else if or (and (eq $remove "logins") .scram.secretName) (and (eq $remove "acls") .scram.acls) }}
  {{- /* A confirmation that stayed in the values would also cover the next mistake. */}}
  {{- fail (printf "scram.remove=%s contradicts scram.%s. Clear one of them" $remove (eq $remove "acls" | ternary "acls" "secretName")) }}
{{- else if and (or .scram.secretName .kafka.external.enabled) (not .kafka.enabled) }}
  {{- fail "scram and kafka.external apply only to Kafka, but kafka.enabled is false" }}
{{- else if and .kafka.external.enabled (eq .kafka.external.type "LoadBalancer") (not (contains "{id}" .kafka.external.host)) }}
  {{- fail "With LoadBalancer, set kafka.external.host to a name that contains {id}, such as kafka-{id}.example.com" }}
{{- end }}
{{- end }}

{{- if not (regexMatch "^[a-z][a-z0-9-]*$" $name) }}
  {{- fail (printf "%s cannot begin the name of a Service. Set fullnameOverride to lowercase letters, digits and hyphens, starting with a letter" $name) }}
{{- end }}

{{- $running := dict }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- if and (eq (get $labels "app.kubernetes.io/name") $.Chart.Name) (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) }}
{{- $component := get $labels "app.kubernetes.io/component" }}
{{- $_ := set $running $component . }}
{{- if ne .metadata.name (printf "%s-%s" $name $component) }}
  {{- fail (printf "fullnameOverride cannot change, because new servers with empty volumes would replace %s" .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}

{{- if and $running.kafka .Values.kafka.enabled }}
{{- if and $running.zookeeper (not .Values.zookeeper.enabled) }}
  {{- fail "zookeeper.enabled=false would remove the ZooKeeper that has the metadata of the running brokers" }}
{{- end }}
{{- /* The default rises with the third broker, but existing topics keep their number of replicas. */}}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-kafka") | dig "data" "server.properties" "" }}
{{- if and (has "min.insync.replicas=1" (splitList "\n" $installed)) (ge (int .Values.kafka.replicas) 3) (not (hasKey .Values.kafka.config "min.insync.replicas")) }}
  {{- fail "min.insync.replicas would rise from 1 to 2, which topics with one replica cannot satisfy. Set it in kafka.config: to 1, or to 2 if all topics have three replicas" }}
{{- end }}
{{- end }}

{{- /* `helm upgrade --set` drops all other values of the release. check-protection.sh repeats this in the pods. */}}
{{- if and $running.kafka .Values.kafka.enabled (ne $remove "logins") }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-kafka") | dig "data" "server.properties" "" }}
{{- $authorizer := "(?m)^authorizer.class.name=." }}
{{- if and (contains "CLIENT:SASL" $installed) (not .Values.scram.secretName) }}
  {{- fail "The brokers require logins, and without scram.secretName anyone could connect. Pass the release's values, or --reuse-values. To remove the logins, add --set scram.remove=logins" }}
{{- else if and (regexMatch $authorizer $installed) (not (regexMatch $authorizer (include "kz.serverProperties" .))) (ne $remove "acls") }}
  {{- fail "The brokers enforce ACLs, and without scram.acls every user could do everything. Pass the release's values, or --reuse-values. To stop enforcing them, add --set scram.remove=acls" }}
{{- end }}
{{- end }}

{{- /* Servers with and without TLS cannot talk to each other, so a rollout would split the cluster. */}}
{{- range $running }}
{{- if ne (dig "metadata" "annotations" "kz/tls" "" .) (empty $.Values.tls.secretName | not | toString) }}
  {{- fail "TLS cannot be turned on or off while servers run. Uninstall the release, which keeps the volumes, and install it again" }}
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
