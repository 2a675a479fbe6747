{{- include "rocketmq.prepare" . -}}
{{/* The controllers: a Service of each of them, a headless one, a PodDisruptionBudget and a StatefulSet. */}}
{{/* What a controller reads at start, but who it is: that its start script knows. */}}
{{- define "rocketmq.controllerConfiguration" }}
{{- $set := printf "%s-controller" (include "rocketmq.fullName" .) }}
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
jRaftControllerRPCAddr={{ include "rocketmq.controllerList" . | replace ";" "," }}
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
{{- define "rocketmq.controllerList" -}}
{{- $addresses := list }}
{{- range $number := until (int .Values.controllers.count) }}
{{- $addresses = append $addresses (printf "%s-controller-%d.%s.svc.%s:9878" (include "rocketmq.fullName" $) $number $.Release.Namespace $.Values.clusterDomain) }}
{{- end }}
{{- join ";" $addresses }}
{{- end }}
{{- if .Values.controllers.enabled }}
{{- $name := printf "%s-controller" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: controller
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  controller.conf: |
    {{- include "rocketmq.controllerConfiguration" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: controller
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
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
  name: {{ $name }}-{{ $number }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: controller
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  # Controllers find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" $ }}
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
{{- if $.Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: controller
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  maxUnavailable: {{ div (sub $.Values.controllers.count 1) 2 | min $.Values.podDisruptionBudget.maxUnavailable | max 1 }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" $ }}
      midships/component: controller
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: controller
  {{- with include "rocketmq.protectedAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
      midships/cluster: {{ include "rocketmq.fullName" . }}
      midships/component: controller
  template:
{{- include "rocketmq.controllerTemplate" . }}
  {{- if eq $.Values.controllers.storage.mode "StorageClass" }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          midships/cluster: {{ include "rocketmq.fullName" $ }}
      spec:
        accessModes:
          - {{ $.Values.controllers.storage.accessMode }}
        {{- with $.Values.controllers.storage.className }}
        storageClassName: {{ trimPrefix "-" . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.controllers.storage.size }}
  {{- end }}
{{- end }}

{{- /* The pod template of the controllers. */}}
{{- define "rocketmq.controllerTemplate" }}
    metadata:
      labels:
        {{- include "rocketmq.podLabels" . | nindent 8 }}
        midships/component: controller
        {{- if $.Values.metrics.enabled }}
        midships/metrics: {{ include "rocketmq.fullName" $ }}
        {{- end }}
        {{- with .Values.controllers.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        midships/configuration: {{ include "rocketmq.controllerConfiguration" . | sha256sum }}
        {{- with merge (dict) .Values.controllers.pod.annotations (include "rocketmq.scraped" . | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ with $.Values.serviceAccount.name }}{{ quote . }}{{ else }}{{ include "rocketmq.fullName" $ }}{{ end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if $.Values.controllers.pod.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with $.Values.controllers.pod.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.Values.controllers.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.controllers.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $zoned := ($.Values.zones).enabled }}
      {{- if or $zoned $.Values.controllers.pod.topologySpread }}
      topologySpreadConstraints:
        {{- if $zoned }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: {{ $.Values.zones.count | default 3 | int }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" $ }}
              midships/component: controller
        {{- end }}
        {{- range $.Values.controllers.pod.topologySpread }}
        {{- if not (and $zoned (eq .topologyKey "topology.kubernetes.io/zone")) }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" $ }}
              midships/component: controller
        {{- end }}
        {{- end }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rocketmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.controllers.pod.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (3000) "runAsGroup" (3000) "fsGroup" (3000) "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rocketmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.controllers.pod.securityContext) }}
      {{- /* Without an fsGroup, mounted Secrets belong to root. OpenShift assigns one. */}}
      {{- $secretMode := ternary "0440" "0444" (or $.midships.openShift (hasKey $podSecurity "fsGroup")) }}
      {{- /* The image installs RocketMQ in a home directory that only this group can enter. */}}
      {{- if not (or (eq 3000 (int $podSecurity.runAsGroup) (int $podSecurity.fsGroup)) (hasKey $podSecurity "supplementalGroups")) }}
      {{- $_ := set $podSecurity "supplementalGroups" (list 3000) }}
      {{- end }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 3000 }}
        runAsGroup: {{ 3000 }}
        fsGroup: {{ 3000 }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      {{- if eq $.Values.controllers.storage.mode "HostPath" }}
      initContainers:
        # The kubelet makes the directory for root; only root may hand it over to the user of the server.
        - name: owner
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.controllers.image) | quote }}
          imagePullPolicy: {{ $.Values.controllers.image.pullPolicy }}
          command: ["chown", "{{ coalesce $containerSecurity.runAsUser $podSecurity.runAsUser 3000 | int64 }}:{{ coalesce $containerSecurity.runAsGroup $podSecurity.runAsGroup 3000 | int64 }}", "/data"]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          resources:
            {{- include "rocketmq.resources" $.Values.controllers.resources | nindent 12 }}
          securityContext:
            runAsNonRoot: false
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - CHOWN
          volumeMounts:
            - name: data
              mountPath: /data
              subPathExpr: "{{ $.Release.Namespace }}/$(MIDSHIPS_POD_NAME)"
      {{- end }}
      {{- if and $.Values.controllers.pod.initContainers (not (eq $.Values.controllers.storage.mode "HostPath")) }}
      initContainers:
      {{- end }}
        {{- range $.Values.controllers.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}

      {{- $strict := .Values.controllers.pod.antiAffinity }}
      {{- if .Values.controllers.pod.affinity }}
      affinity:
        {{- toYaml .Values.controllers.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "rocketmq.fullName" $ }}
                  midships/component: controller

          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rocketmq.fullName" $ }}
                    midships/component: controller

          {{- end }}
      {{- end }}
      terminationGracePeriodSeconds: {{ default 60 (int .Values.controllers.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: controller
          image: {{ include "rocketmq.image" (dict "root" . "image" .Values.controllers.image) | quote }}
          imagePullPolicy: {{ .Values.controllers.image.pullPolicy }}
          command: ["sh", "/scripts/controller.sh"]
          env:
            - name: MIDSHIPS_HEAP_MEGABYTES
              value: {{ include "rocketmq.heap.controllers" . | quote }}
            - name: MIDSHIPS_DIRECT_MEMORY_MEGABYTES
              value: {{ include "rocketmq.directMemory.controllers" . | quote }}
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
          startupProbe:
            tcpSocket:
              port: 9878
            periodSeconds: 5
            failureThreshold: {{ div (add (int $.Values.controllers.pod.startupSeconds) 4) 5 }}
          readinessProbe:
            tcpSocket:
              port: 9878
            {{- with $.Values.controllers.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5 "timeoutSeconds" 5) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 5
            timeoutSeconds: 5
            {{- end }}
          livenessProbe:
            tcpSocket:
              port: 9878
            {{- with $.Values.controllers.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "rocketmq.resources" .Values.controllers.resources | nindent 12 }}
          securityContext:
            {{- if not (deepEqual $containerSecurity $containerDefaults) }}
            {{- toYaml $containerSecurity | nindent 12 }}
            {{- else }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            {{- end }}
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
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: home
          emptyDir: {}
        - name: temporary
          emptyDir: {}
        - name: scripts
          configMap:
            name: {{ include "rocketmq.fullName" $ }}-scripts
        - name: configuration
          configMap:
            name: {{ include "rocketmq.fullName" $ }}-controller
        {{- with $.Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $secretMode }}
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key

        {{- end }}
        {{- if eq $.Values.controllers.storage.mode "EmptyDir" }}
        - name: data
          emptyDir:
            sizeLimit: {{ $.Values.controllers.storage.size }}
        {{- else if eq $.Values.controllers.storage.mode "HostPath" }}
        - name: data
          hostPath:
            path: {{ $.Values.controllers.storage.hostPath | quote }}
            type: DirectoryOrCreate
        {{- end }}
        {{- with $.Values.controllers.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
