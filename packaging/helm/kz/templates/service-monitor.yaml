{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "kz.name" . }}
  labels: {{ merge (include "kz.labels" (list . "metrics") | fromYaml) .Values.serviceMonitor.labels | toJson }}
spec:
  # The jobs are then named kafka and zookeeper, as in the alert rules of examples/monitoring.
  jobLabel: app.kubernetes.io/component
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ .Chart.Name }}
      app.kubernetes.io/instance: {{ quote .Release.Name }}
      kz/metrics: "true"
  endpoints:
    - {port: metrics, interval: {{ quote .Values.serviceMonitor.interval }}}
{{- end }}
