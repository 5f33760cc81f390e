{{- define "kz.name" -}}
{{ .Values.fullnameOverride | default .Release.Name | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "kz.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "kz.security" -}}
{{ if .Values.scram.secretName }}SASL_SSL{{ else if .Values.tls.secretName }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- define "kz.zookeeperPort" -}}
{{ if .Values.tls.secretName }}2281{{ else }}2181{{ end }}
{{- end }}

{{- define "kz.zookeeperConnect" -}}
{{- if .Values.zookeeper.enabled }}
{{- range $i := until (int .Values.zookeeper.replicas) }}
{{- if $i }},{{ end }}{{ include "kz.name" $ }}-zookeeper-{{ $i }}.{{ include "kz.domain" $ }}:{{ include "kz.zookeeperPort" $ }}
{{- end }}
{{- else }}{{ .Values.externalZookeeper }}{{ end }}
{{- end }}

{{/*
A properties file. The argument is a list: the name of the value, the user's keys, defaults, and the keys that the chart
determines. Of those, the empty ones are set when the pod starts.
*/}}
{{- define "kz.properties" -}}
{{- $all := deepCopy (index . 2) }}
{{- range $key, $value := index . 1 }}
{{- if hasKey (index $ 3) $key }}{{ fail (printf "%s: remove %s, which the chart sets" (first $) $key) }}{{ end }}
{{- if and (kindIs "float64" $value) (or (ge (float64 $value) 9007199254740992.0) (le (float64 $value) -9007199254740992.0)) }}
{{- fail (printf "%s: put the value of %s in quotes, because Helm rounds such a large number" (first $) $key) }}
{{- end }}
{{- $_ := set $all $key $value }}
{{- end }}
{{- range $key, $value := index . 3 }}{{ if $value }}{{ $_ := set $all $key $value }}{{ end }}{{ end }}
{{- range $key, $value := $all }}
{{ $key }}={{ kindIs "string" $value | ternary $value (toJson $value) | replace "\\" "\\\\" | replace "\n" "\\n" }}
{{- end }}
{{- end }}

{{/* The argument of the remaining templates is a list: the root context and the component. */}}

{{- define "kz.selector" -}}
app.kubernetes.io/name: {{ (first .).Chart.Name }}
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "kz.labels" -}}
{{ include "kz.selector" . }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
helm.sh/chart: {{ (first .).Chart.Name }}-{{ (first .).Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The fields that all pods share. The list of volumes is last, so that the caller can continue it. */}}
{{- define "kz.pod" -}}
{{- $root := first . }}
{{- $own := get $root.Values (last .) -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson $root.Values.podSecurityContext }}
imagePullSecrets: {{ toJson $root.Values.image.pullSecrets }}
nodeSelector: {{ toJson $own.nodeSelector }}
tolerations: {{ toJson $own.tolerations }}
priorityClassName: {{ quote $own.priorityClassName }}
volumes:
  - {name: tmp, emptyDir: {}}
  - name: tools
    configMap: {name: {{ include "kz.name" $root }}-tools{{ if has "tools-optional" (rest .) }}, optional: true{{ end }}}
  {{- with $root.Values.tls.secretName }}
  - name: tls
    secret: {secretName: {{ quote . }}, defaultMode: 288} # 0440
  {{- end }}
  {{- range $own.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The same for containers. The list of mounts is last. */}}
{{- define "kz.container" -}}
{{- $root := first . }}
{{- $own := get $root.Values (last .) -}}
image: {{ printf "%s:%s" $root.Values.image.repository ($root.Values.image.tag | default $root.Chart.AppVersion) | quote }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
securityContext: {{ toJson $root.Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  - {name: tools, mountPath: /etc/kz}
  {{- if $root.Values.tls.secretName }}
  - {name: tls, mountPath: /etc/kz-tls}
  {{- end }}
  {{- range $own.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The variables with which kz's tools work in every pod, and the user's. */}}
{{- define "kz.env" -}}
{{- $root := first . -}}
- {name: KZ_CONFIG, value: /etc/kz/kz.toml}
{{- if and $root.Values.tls.secretName $root.Values.zookeeper.enabled }}
- name: JAVA_TOOL_OPTIONS
  value: >-
    -Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location=/tmp/keystore.pem
    -Dzookeeper.ssl.trustStore.location=/etc/kz-tls/ca.crt -Dzookeeper.ssl.trustStore.type=PEM
{{- end }}
{{- range (get $root.Values (last .)).extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "kz.placement" -}}
{{- $selector := dict "matchLabels" (include "kz.selector" . | fromYaml) }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector -}}
affinity:
  podAntiAffinity:
    {{- if eq (get (first .).Values (last .)).antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - {{ toJson $term }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - {weight: 100, podAffinityTerm: {{ toJson $term }}}
    {{- end }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {{ toJson $selector }}
{{- end }}

{{- define "kz.claimSpec" -}}
{{- $storage := (get (first .).Values (last .)).storage -}}
accessModes: [ReadWriteOnce]
resources:
  requests: {storage: {{ quote $storage.size }}}
{{- with $storage.className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{- define "kz.readyService" -}}
# For the preStop hooks: this name exists while a pod is ready and is not being deleted.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kz.name" (first .) }}-{{ last . }}-ready
  labels: {{- include "kz.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "kz.selector" . | nindent 4 }}
  ports:
    - {name: metrics, port: {{ eq (last .) "kafka" | ternary 9404 7000 }}}
{{- end }}

{{- define "kz.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "kz.name" (first .) }}-{{ last . }}
  labels: {{- include "kz.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "kz.selector" . | nindent 6 }}
{{- end }}
