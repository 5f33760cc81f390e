{{- if .Values.kafka.enabled }}
{{- $name := include "kz.name" . }}
{{- $count := .Values.kafka.replicas }}
# A pod rather than a Job, so that a failure is not retried. Its script comes from the release that is installed.
# Argo CD also runs this hook before the first installation, when there is no script and nothing to check.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-scale-in-check
  labels: {{- include "kz.labels" (list . "scale-in-check") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  restartPolicy: Never
  {{- include "kz.pod" (list . "tools-optional" "kafka") | nindent 2 }}
  containers:
    - name: check
      command:
        - bash
        - -c
        - '[ ! -f "$0" ] || exec bash "$0" "$@"'
        - /etc/kz/check-scale-in.sh
        - {{ quote $count }}
        - {{ $name }}-kafka-{{ $count }}.{{ $name }}-kafka-headless.{{ include "kz.domain" . }}
      {{- include "kz.container" (list . "kafka") | nindent 6 }}
      resources: {{ toJson .Values.hookResources }}
      env: {{- include "kz.env" (list . "kafka") | nindent 8 }}
{{- end }}
