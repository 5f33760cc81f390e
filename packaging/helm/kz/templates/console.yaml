{{- if .Values.console.enabled }}
{{- $this := list . "console" }}
{{- $name := print (include "kz.name" .) "-console" }}
{{- $values := .Values.console }}
{{- if not $values.secretName }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # like the volumes
data:
  password: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "password" (randAlphaNum 24 | b64enc) | quote }}
---
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
spec:
  selector: {{- include "kz.selector" $this | nindent 4 }}
  ports:
    - {name: http, port: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
spec:
  replicas: 1 # logins and running rebalances are in its memory
  selector:
    matchLabels: {{- include "kz.selector" $this | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "kz.selector" $this | fromYaml) $values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/config" (include "kz.toolsConfig" . | sha256sum)) $values.podAnnotations | toJson }}
    spec:
      terminationGracePeriodSeconds: 45 # to cancel a rebalance
      {{- include "kz.pod" $this | nindent 6 }}
      containers:
        - name: console
          command: [bash, /etc/kz/start.sh]
          {{- include "kz.container" $this | nindent 10 }}
          resources: {{ toJson $values.resources }}
          env:
            - {name: KZ_ROLE, value: ui}
            - {name: KZ_UI_READ_ONLY, value: {{ quote $values.readOnly }}}
            - name: KZ_UI_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ $values.secretName | default $name | quote }}, key: password}}
            {{- with $values.publicUrl }}
            - {name: KZ_UI_PUBLIC_URL, value: {{ quote . }}}
            {{- end }}
            {{- include "kz.env" $this | nindent 12 }}
          ports:
            - {name: http, containerPort: 8080}
          startupProbe:
            tcpSocket: {port: http}
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /, port: http}
            timeoutSeconds: 5
            periodSeconds: 5
{{- end }}
