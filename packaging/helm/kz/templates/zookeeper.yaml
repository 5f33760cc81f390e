{{- if .Values.zookeeper.enabled }}
{{- $this := list . "zookeeper" }}
{{- $name := print (include "kz.name" .) "-zookeeper" }}
{{- $values := .Values.zookeeper }}
{{- $port := include "kz.zookeeperPort" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
data:
  zoo.cfg: | {{- include "kz.zooCfg" . | trim | nindent 4 }}
---
# One address for clients. It leads to the servers that are part of a quorum.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
spec:
  selector: {{- include "kz.selector" $this | nindent 4 }}
  ports:
    - {name: client, port: {{ $port }}}
---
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
    - {name: metrics, port: 7000}
{{- range until (int $values.replicas) }}
---
# A fixed address for each server. The name of a pod can resolve to its old address for longer than a session lasts.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  labels: {{- include "kz.labels" $this | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector: {{- include "kz.selector" $this | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  ports:
    - {name: client, port: {{ $port }}}
    - {name: quorum, port: 2888}
    - {name: election, port: 3888}
    - {name: metrics, port: 7000}
    - {name: flags, port: 7001}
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
  # No server is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "kz.selector" $this | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "kz.selector" $this | fromYaml) $values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/config" (include "kz.zooCfg" . | sha256sum)) $values.podAnnotations | toJson }}
    spec:
      terminationGracePeriodSeconds: {{ int $values.terminationGracePeriodSeconds }}
      {{- include "kz.placement" $this | nindent 6 }}
      {{- include "kz.pod" $this | nindent 6 }}
        - {name: config, configMap: {name: {{ $name }}}}
      containers:
        - name: zookeeper
          command:
            - bash
            - /etc/kz/start.sh
            {{- range until (int $values.replicas) }}
            - {{ $name }}-{{ . }}.{{ include "kz.domain" $ }}
            {{- end }}
          {{- include "kz.container" $this | nindent 10 }}
            - {name: config, mountPath: /conf}
            - {name: data, mountPath: /var/lib/zookeeper}
          resources: {{ toJson $values.resources }}
          env:
            - {name: KZ_ROLE, value: zookeeper}
            {{- include "kz.env" $this | nindent 12 }}
          ports:
            - {name: client, containerPort: {{ $port }}}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: metrics, containerPort: 7000}
          # A server without a quorum is live, but not ready.
          startupProbe:
            exec:
              command: [kz, container, live]
            timeoutSeconds: 5
            periodSeconds: 2
            failureThreshold: 450
          livenessProbe:
            exec:
              command: [kz, container, live]
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 90
          readinessProbe:
            exec:
              command: [kz, container, health]
            timeoutSeconds: 5
            periodSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - /etc/kz/await-zookeeper-stop.sh
                  - {{ $name }}-ready.{{ include "kz.domain" . }}
                  - {{ $name }}-headless.{{ include "kz.domain" . }}
                  {{- range until (int $values.replicas) }}
                  - {{ $name }}-{{ . }}.{{ include "kz.domain" $ }}
                  {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        # checks.yaml reads this from the volume. Where Helm cannot look it up, the API server rejects the change.
        annotations:
          kz/zookeeper-servers: {{ quote $values.replicas }}
      spec: {{- include "kz.claimSpec" $this | nindent 8 }}
{{- end }}
