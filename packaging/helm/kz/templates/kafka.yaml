{{- if .Values.kafka.enabled }}
{{- $this := list . "kafka" }}
{{- $name := print (include "kz.name" .) "-kafka" }}
{{- $values := .Values.kafka }}
{{- $nodePort := eq $values.external.type "NodePort" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
data:
  server.properties: | {{- include "kz.serverProperties" . | trim | nindent 4 }}
---
# The bootstrap address. It leads to the brokers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
spec:
  selector: {{- include "kz.selector" $this | nindent 4 }}
  ports:
    - {name: client, port: 9092}
---
# The brokers' own names. A broker needs its name to catch up, and to hand over its partitions.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  labels: {{- include "kz.labels" $this | nindent 4 }}
    kz/metrics: "true"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "kz.selector" $this | nindent 4 }}
  ports:
    - {name: client, port: 9092}
    - {name: internal, port: 9093}
    - {name: metrics, port: 9404}
{{- range $id := until ($values.external.enabled | ternary (int $values.replicas) 0) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $id }}-external
  labels: {{- include "kz.labels" $this | nindent 4 }}
  annotations: {{ toJson $values.external.annotations | replace "{id}" (toString $id) }}
spec:
  type: {{ $values.external.type }}
  publishNotReadyAddresses: true
  selector: {{- include "kz.selector" $this | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}
  ports:
    - name: external
      port: 9094
      {{- if $nodePort }}
      nodePort: {{ add $values.external.firstNodePort $id }}
      {{- end }}
{{- end }}
---
{{ include "kz.readyService" $this }}
---
{{ include "kz.disruptionBudget" $this }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
  annotations:
    kz/tls: {{ empty .Values.tls.secretName | not | quote }}
spec:
  replicas: {{ $values.replicas }}
  serviceName: {{ $name }}-headless
  # With OrderedReady, one broker that is down would keep Kubernetes from replacing the pods after it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "kz.selector" $this | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "kz.selector" $this | fromYaml) $values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/config" (include "kz.serverProperties" . | sha256sum)) $values.podAnnotations | toJson }}
    spec:
      terminationGracePeriodSeconds: {{ int $values.terminationGracePeriodSeconds }}
      {{- include "kz.placement" $this | nindent 6 }}
      {{- include "kz.pod" $this | nindent 6 }}
        - {name: config, configMap: {name: {{ $name }}}}
        {{- with .Values.scram.secretName }}
        - name: scram
          secret: {secretName: {{ quote . }}, defaultMode: 288} # 0440
        {{- end }}
      containers:
        - name: kafka
          command: [bash, /etc/kz/start.sh]
          {{- include "kz.container" $this | nindent 10 }}
            - {name: config, mountPath: /mnt/shared/config}
            - {name: data, mountPath: /var/lib/kafka}
            {{- if .Values.scram.secretName }}
            - {name: scram, mountPath: /etc/kz-scram}
            {{- end }}
          resources: {{ toJson $values.resources }}
          env:
            - {name: KZ_ROLE, value: kafka}
            - {name: POD_DOMAIN, value: {{ $name }}-headless.{{ include "kz.domain" . }}}
            {{- with .Values.scram.remove }}
            - {name: REMOVED_PROTECTION, value: {{ . }}}
            {{- end }}
            {{- if .Values.scram.secretName }}
            - {name: KZ_USERS_SOURCE, value: chart}
            {{- end }}
            {{- if $values.racksFromZones }}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            {{- if $values.external.enabled }}
            - name: EXTERNAL_HOST
              {{- with $values.external.host }}
              value: {{ quote . }}
              {{- else }}
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
              {{- end }}
            {{- if $nodePort }}
            - {name: FIRST_NODE_PORT, value: {{ quote $values.external.firstNodePort }}}
            {{- end }}
            {{- end }}
            {{- include "kz.env" $this | nindent 12 }}
          ports:
            - {name: client, containerPort: 9092}
            - {name: internal, containerPort: 9093}
            {{- if $values.external.enabled }}
            - {name: external, containerPort: 9094}
            {{- end }}
            - {name: metrics, containerPort: 9404}
          # /live also responds during log recovery and without ZooKeeper. Before that, storing the SCRAM users may wait
          # ten minutes for ZooKeeper.
          startupProbe:
            httpGet: {path: /live, port: metrics}
            timeoutSeconds: 5
            periodSeconds: 2
            failureThreshold: 450
          livenessProbe:
            httpGet: {path: /live, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 90 # more than kz.shutdown.timeout.ms
          readinessProbe:
            httpGet: {path: /caught-up, port: metrics}
            timeoutSeconds: 5
            periodSeconds: 2
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - /etc/kz/await-broker-stop.sh
                  - {{ $name }}-ready.{{ include "kz.domain" . }}
                  - {{ $name }}-headless.{{ include "kz.domain" . }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec: {{- include "kz.claimSpec" $this | nindent 8 }}
{{- end }}
