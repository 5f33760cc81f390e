{{/* The configuration files. With TLS, those of the servers follow what `kz deploy` writes for secure = true. */}}

{{- define "kz.zooCfg" -}}
{{- $defaults := dict "admin.enableServer" "false" "4lw.commands.whitelist" "srvr,mntr,ruok,isro" }}
{{- $fixed := dict
  "dataDir" "/var/lib/zookeeper/data"
  "db.autocreate" "false"
  "clientPort" "2181"
  "quorumListenOnAllIPs" "true"
  "standaloneEnabled" "false"
  "reconfigEnabled" "false"
  "metricsProvider.className" "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
  "metricsProvider.httpPort" "7000" }}
{{- range until (int .Values.zookeeper.replicas) }}
{{- $_ := set $fixed (print "server." (add1 .)) (printf "%s-zookeeper-%d.%s:2888:3888" (include "kz.name" $) . (include "kz.domain" $)) }}
{{- end }}
{{- if .Values.tls.secretName }}
{{- /* The plaintext port remains on loopback, for the probes. A peer's source address has no name in the certificate. */}}
{{- $_ := merge $fixed (dict
  "clientPortAddress" "127.0.0.1"
  "secureClientPort" "2281"
  "sslQuorum" "true"
  "client.certReload" "true"
  "sslQuorumReloadCertFiles" "true"
  "ssl.quorum.clientHostnameVerification" "false") }}
{{- range list "ssl." "ssl.quorum." }}
{{- $_ := merge $fixed (dict
  (print . "keyStore.location") "/tmp/keystore.pem"
  (print . "trustStore.location") "/etc/kz-tls/ca.crt"
  (print . "trustStore.type") "PEM"
  (print . "clientAuth") "need") }}
{{- end }}
{{- end }}
{{- include "kz.properties" (list "zookeeper.config" .Values.zookeeper.config $defaults $fixed) }}
{{- end }}

{{- define "kz.serverProperties" -}}
{{- $factor := min 3 .Values.kafka.replicas }}
{{- $minIsr := eq $factor 3 | ternary 2 1 }}
{{- $defaults := dict
  "default.replication.factor" $factor
  "offsets.topic.replication.factor" $factor
  "transaction.state.log.replication.factor" $factor
  "min.insync.replicas" $minIsr
  "transaction.state.log.min.isr" $minIsr }}
{{- /* The internal topics gain replicas when the factors rise with kafka.replicas. */}}
{{- if not (pick .Values.kafka.config "offsets.topic.replication.factor" "transaction.state.log.replication.factor") }}
{{- $_ := set $defaults "kz.internal.topics.replication.cap" "true" }}
{{- end }}
{{- $security := include "kz.security" . }}
{{- $external := .Values.kafka.external.enabled }}
{{- $fixed := dict
  "broker.id" ""
  "advertised.listeners" ""
  "log.dirs" "/var/lib/kafka/data"
  "zookeeper.connect" (include "kz.zookeeperConnect" .)
  "listeners" (print "CLIENT://:9092,INTERNAL://:9093" ($external | ternary ",EXTERNAL://:9094" ""))
  "listener.security.protocol.map" (printf "CLIENT:%s,INTERNAL:%s,EXTERNAL:%s" $security (trimPrefix "SASL_" $security) $security)
  "inter.broker.listener.name" "INTERNAL"
  "kz.metrics.host" "0.0.0.0"
  "kz.metrics.port" "9404" }}
{{- if .Values.kafka.racksFromZones }}{{ $_ := set $fixed "broker.rack" "" }}{{ end }}
{{- if .Values.tls.secretName }}
{{- range .Values.zookeeper.enabled | ternary (list "" "zookeeper.") (list "") }}
{{- $_ := merge $fixed (dict
  (print . "ssl.keystore.type") "PEM"
  (print . "ssl.keystore.location") "/tmp/keystore.pem"
  (print . "ssl.truststore.type") "PEM"
  (print . "ssl.truststore.location") "/etc/kz-tls/ca.crt") }}
{{- end }}
{{- if .Values.zookeeper.enabled }}{{ $_ := set $fixed "zookeeper.ssl.client.enable" "true" }}{{ end }}
{{- $_ := set $fixed "listener.name.internal.ssl.client.auth" "required" }}
{{- end }}
{{- if .Values.scram.secretName }}
{{- $_ := merge $fixed (dict
  "sasl.enabled.mechanisms" "SCRAM-SHA-256,SCRAM-SHA-512"
  "ssl.principal.mapping.rules" "RULE:^.*$/kz-host/"
  "super.users" "User:kz-host") }}
{{- range $listener := $external | ternary (list "client" "external") (list "client") }}
{{- range list 256 512 }}
{{- $_ := set $fixed (printf "listener.name.%s.scram-sha-%d.sasl.jaas.config" $listener .)
  "org.apache.kafka.common.security.scram.ScramLoginModule required kzReservedUser=\"kz-host\";" }}
{{- end }}
{{- end }}
{{- if .Values.scram.acls }}{{ $_ := set $fixed "authorizer.class.name" "kafka.security.authorizer.AclAuthorizer" }}{{ end }}
{{- end }}
{{- include "kz.properties" (list "kafka.config" .Values.kafka.config $defaults $fixed) }}
{{- end }}

{{- define "kz.toolsConfig" -}}
{{- $name := include "kz.name" . -}}
[contexts.default]
zookeeper = {{ include "kz.zookeeperConnect" . | quote }}
{{- if .Values.kafka.enabled }}
bootstrap-server = [
  {{- range until (min 3 .Values.kafka.replicas | int) }}
  "{{ $name }}-kafka-{{ . }}.{{ $name }}-kafka-headless.{{ include "kz.domain" $ }}:9093",
  {{- end }}
]
{{- if .Values.tls.secretName }}
security.protocol = "SSL"
ssl.keystore.type = "PEM"
ssl.keystore.location = "/tmp/keystore.pem"
ssl.truststore.type = "PEM"
ssl.truststore.location = "/etc/kz-tls/ca.crt"
{{- end }}
{{- end }}
{{- end }}
