{{- $name := include "kz.name" . }}
{{- $like := list . (.Values.kafka.enabled | ternary "kafka" "zookeeper") }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels: {{- include "kz.labels" (list . "test") | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  {{- include "kz.pod" $like | nindent 2 }}
  containers:
    - name: test
      command: [bash, /etc/kz/test.sh]
      {{- include "kz.container" $like | nindent 6 }}
      resources: {{ toJson .Values.hookResources }}
      env:
        {{- if .Values.zookeeper.enabled }}
        - {name: TEST_ZOOKEEPER, value: "{{ $name }}-zookeeper.{{ include "kz.domain" . }}:{{ include "kz.zookeeperPort" . }}"}
        {{- end }}
        {{- if .Values.kafka.enabled }}
        - {name: TEST_KAFKA, value: {{ $name }}-kafka}
        {{- end }}
        {{- if .Values.console.enabled }}
        - {name: TEST_CONSOLE, value: {{ $name }}-console}
        {{- end }}
        {{- include "kz.env" $like | nindent 8 }}
