{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The controllers: a Service of each of them, a headless one, a PodDisruptionBudget and a StatefulSet. */}}
{{/* What a controller reads at start, but who it is: that its pod program knows. */}}
{{- define "rocketmq@0.8.0.controllerConfiguration" }}
{{- $set := printf "%s-controller" (include "rocketmq@0.8.0.fullName" .) }}
{{- $peers := list }}
{{- range $number := until (int .Values.controllers.count) }}
{{- $host := printf "%s-%d.%s.svc.%s" $set $number $.Release.Namespace $.Values.clusterDomain }}
{{- $peers = append $peers (ternary (printf "n%d-%s:9878" $number $host) (printf "%s:9880" $host) (eq $.Values.controllers.consensus "DLedger")) }}
{{- end }}
{{- if eq .Values.controllers.consensus "DLedger" }}
controllerType=DLedger
controllerDLegerGroup={{ $set }}
controllerDLegerPeers={{ join ";" $peers }}
{{- else }}
controllerType=jRaft
jRaftGroupId={{ $set }}
jRaftInitConf={{ join "," $peers }}
jRaftControllerRPCAddr={{ include "rocketmq@0.8.0.controllerList" . | replace ";" "," }}
{{- end }}
listenPort=9878
controllerStorePath=/data/controller
configStorePath=/data/controller.properties
enableElectUncleanMaster=false
{{- if .Values.metrics.enabled }}
metricsExporterType=PROM
metricsPromExporterHost=0.0.0.0
metricsPromExporterPort=5557
{{- end }}
{{- end }}

{{/* Where brokers find the controllers. */}}
{{- define "rocketmq@0.8.0.controllerList" -}}
{{- $addresses := list }}
{{- range $number := until (int .Values.controllers.count) }}
{{- $addresses = append $addresses (printf "%s-controller-%d.%s.svc.%s:9878" (include "rocketmq@0.8.0.fullName" $) $number $.Release.Namespace $.Values.clusterDomain) }}
{{- end }}
{{- join ";" $addresses }}
{{- end }}
{{- if .Values.controllers.enabled }}
{{- $name := printf "%s-controller" (include "rocketmq@0.8.0.fullName" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "controller" "name" $name) $) | nindent 2 }}
data:
  controller.conf: |
    {{- include "rocketmq@0.8.0.controllerConfiguration" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "controller" "name" $name) $) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
    midships/component: controller
  ports:
    - name: controller
      port: 9878
      targetPort: 9878
    - name: raft
      port: 9880
      targetPort: 9880
{{- range $number := until (int .Values.controllers.count) }}
---
# The address by which brokers and the other controllers know it: it stays when the pod gets a new one.
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "controller" "name" (print $name "-" $number)) $) | nindent 2 }}
spec:
  # Controllers find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
    midships/component: controller
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $number }}
  ports:
    - name: controller
      port: 9878
      targetPort: 9878
    - name: raft
      port: 9880
      targetPort: 9880
{{- end }}
{{- include "rocketmq@0.8.0.disruptionBudget" (merge (dict "component" "controller" "name" $name "spare" (div (sub $.Values.controllers.count 1) 2)) $) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "controller" "name" $name
          "userAnnotations" (include "rocketmq@0.8.0.protectedAnnotations" $ | fromJson)) $) | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ ternary 0 (int .Values.controllers.count) $.Values.stopped }}
  podManagementPolicy: Parallel
  # One at a time, and the next one only when those that stand have had the time to agree with it again.
  minReadySeconds: 15
  updateStrategy:
    type: RollingUpdate
  {{- if eq .Values.controllers.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ .Values.controllers.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
      midships/component: controller
  template:
{{- include "rocketmq@0.8.0.controllerTemplate" . }}
  {{- if eq $.Values.controllers.storage.mode "StorageClass" }}
  {{- include "rocketmq@0.8.0.claimTemplates" (merge (dict "accessMode" $.Values.controllers.storage.accessMode
          "className" $.Values.controllers.storage.className "size" $.Values.controllers.storage.size) $) | nindent 2 }}
  {{- end }}
{{- end }}

{{- /* The pod template of the controllers. */}}
{{- define "rocketmq@0.8.0.controllerTemplate" }}
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.podLabels" . | nindent 8 }}
        midships/component: controller
        {{- if $.Values.metrics.enabled }}
        midships/metrics: {{ include "rocketmq@0.8.0.fullName" $ }}
        {{- end }}
        {{- with .Values.controllers.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        midships/configuration: {{ include "rocketmq@0.8.0.controllerConfiguration" . | sha256sum }}
        {{- with merge (dict) .Values.controllers.pod.annotations (include "rocketmq@0.8.0.scraped" . | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "rocketmq@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.controllers.pod) $) }}
      {{- include "rocketmq@0.8.0.topologySpread" (merge (dict "constraints" $.Values.controllers.pod.topologySpread
              "isApart" (and $.Values.spreadOverNodes (eq $.Values.controllers.pod.antiAffinity "Soft")
                (not $.Values.controllers.pod.affinity)) "peers" (list "midships/component: controller")
              "spreadLabel" "midships/component: controller") $) }}
      {{- $security := dict "root" $ "overrides" $.Values.controllers.pod "user" 3000 "group" 3000 "hasVolumes" true }}
      {{- include "rocketmq@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "rocketmq@0.8.0.podSecurityContext" $security | nindent 8 }}
      initContainers:
        {{- if eq $.Values.controllers.storage.mode "HostPath" }}
        {{- include "rocketmq@0.8.0.ownerContainer" (merge (dict
                "ownerImage" (include "rocketmq@0.8.0.image" (dict "root" $ "image" $.Values.controllers.image))
                "pullPolicy" $.Values.controllers.image.pullPolicy "resources" $.Values.controllers.resources "user" 3000
                "security" $security) $) | nindent 8 }}
        {{- end }}
        {{- include "rocketmq@0.8.0.programContainer" (merge (dict "resources" $.Values.controllers.resources "security" $security) $) | nindent 8 }}
        {{- range $.Values.controllers.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      {{- include "rocketmq@0.8.0.affinity" (merge (dict "peers" "midships/component: controller" "pod" $.Values.controllers.pod) $) }}
      terminationGracePeriodSeconds: {{ default 60 (int .Values.controllers.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: controller
          image: {{ include "rocketmq@0.8.0.image" (dict "root" . "image" .Values.controllers.image) | quote }}
          imagePullPolicy: {{ .Values.controllers.image.pullPolicy }}
          command: ["/scripts/midships-pod", "run", "controller"]
          env:
            - name: MIDSHIPS_ROLE
              value: controller
            # As rendered, so that a pod notices when it was copied to another namespace.
            - name: MIDSHIPS_NAMESPACE
              value: {{ $.Release.Namespace | quote }}
            - name: MIDSHIPS_SERVER_PORT
              value: "9878"
            - name: MIDSHIPS_STATUS_PORT
              value: "{{ sub 9878 1 }}"
            - name: MIDSHIPS_STARTUP_SECONDS
              value: "{{ int $.Values.controllers.pod.startupSeconds }}"
            - name: MIDSHIPS_HEAP_MEGABYTES
              value: {{ include "rocketmq@0.8.0.heap.controllers" $ | quote }}
            - name: MIDSHIPS_DIRECT_MEMORY_MEGABYTES
              value: {{ include "rocketmq@0.8.0.directMemory.controllers" $ | quote }}
            - name: MIDSHIPS_OVERHEAD_MEGABYTES
              value: "96"
            - name: MIDSHIPS_CONSENSUS
              value: {{ .Values.controllers.consensus }}
            - name: MIDSHIPS_DOMAIN
              value: {{ printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain }}
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- if $.Values.tls.secretName }}
            - name: MIDSHIPS_TLS
              value: {{ ternary "enforcing" "permissive" $.Values.tls.enforced }}
            {{- end }}
            {{- with $.Values.controllers.jvmOptions }}
            - name: MIDSHIPS_JVM_OPTIONS
              value: {{ join " " . | replace "$" "$$" | quote }}
            {{- end }}
            {{- with $.Values.controllers.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.controllers.pod.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: controller
              containerPort: 9878
            - name: raft
              containerPort: 9880
            {{- if $.Values.metrics.enabled }}
            - name: metrics
              containerPort: 5557
            {{- end }}
            - name: status
              containerPort: {{ sub 9878 1 }}
          readinessProbe:
            httpGet:
              path: /ready
              port: status
            {{- with $.Values.controllers.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5 "timeoutSeconds" 5) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 1
            timeoutSeconds: 5
            {{- end }}
          livenessProbe:
            httpGet:
              path: /alive
              port: status
            {{- with $.Values.controllers.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "rocketmq@0.8.0.resources" .Values.controllers.resources | nindent 12 }}
          securityContext:
            {{- include "rocketmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
              {{- if eq $.Values.controllers.storage.mode "HostPath" }}
              subPathExpr: "{{ $.Release.Namespace }}/$(MIDSHIPS_POD_NAME)"
              {{- end }}
            - name: home
              mountPath: /var/rocketmq
            - name: temporary
              mountPath: /tmp
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: configuration
              mountPath: /config/controller
              readOnly: true
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /config/tls
              readOnly: true
            {{- end }}
            {{- with $.Values.controllers.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- range $.Values.controllers.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: home
          emptyDir: {}
        - name: temporary
          emptyDir: {}
        - name: scripts
          emptyDir:
            sizeLimit: 128Mi
        - name: configuration
          configMap:
            name: {{ include "rocketmq@0.8.0.fullName" $ }}-controller
        {{- with $.Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $security.secretMode }}
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key

        {{- end }}
        {{- include "rocketmq@0.8.0.dataVolume" (merge (dict "hostPath" $.Values.controllers.storage.hostPath
                "mode" $.Values.controllers.storage.mode "size" $.Values.controllers.storage.size) $) }}
        {{- with $.Values.controllers.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
