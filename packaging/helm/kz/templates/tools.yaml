# Mounted in every pod: the scripts, and a context with which kz's tools reach this cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kz.name" . }}-tools
  labels: {{- include "kz.labels" (list . "tools") | nindent 4 }}
data:
  {{- (.Files.Glob "files/*.sh").AsConfig | nindent 2 }}
  kz.toml: | {{- include "kz.toolsConfig" . | nindent 4 }}
