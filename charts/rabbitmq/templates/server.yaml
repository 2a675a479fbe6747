{{- include "rabbitmq.prepare" . -}}
{{/* The StatefulSet of the nodes, with its ServiceAccount and PodDisruptionBudget. */}}
{{- define "rabbitmq.serverTemplate" }}
    metadata:
      labels:
        {{- include "rabbitmq.podLabels" . | nindent 8 }}
        midships/component: server
        {{- if .Values.metrics.enabled }}
        midships/metrics: {{ include "rabbitmq.fullName" . }}
        {{- end }}
        {{- with .Values.server.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- $checksum := dict "midships/configuration" (include "rabbitmq.configuration" . | sha256sum) }}
        {{- $defaults := set (include "rabbitmq.scrapeAnnotations" . | fromYaml) "kubectl.kubernetes.io/default-container" "rabbitmq" }}
        {{- merge $checksum .Values.server.pod.annotations $defaults | toYaml | nindent 8 }}
    spec:
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ with $.Values.serviceAccount.name }}{{ quote . }}{{ else }}{{ include "rabbitmq.fullName" $ }}{{ end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if $.Values.server.pod.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with $.Values.server.pod.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.Values.server.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.server.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $zoned := ($.Values.zones).enabled }}
      {{- if or $zoned $.Values.server.pod.topologySpread }}
      topologySpreadConstraints:
        {{- if $zoned }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: {{ $.Values.zones.count | default 3 | int }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rabbitmq.fullName" $ }}
              midships/component: server
        {{- end }}
        {{- range $.Values.server.pod.topologySpread }}
        {{- if not (and $zoned (eq .topologyKey "topology.kubernetes.io/zone")) }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rabbitmq.fullName" $ }}
              midships/component: server
        {{- end }}
        {{- end }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rabbitmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.server.pod.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (999) "runAsGroup" (999) "fsGroup" (999) "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rabbitmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.server.pod.securityContext) }}
      {{- /* Without an fsGroup, mounted Secrets belong to root. OpenShift assigns one. */}}
      {{- $secretMode := ternary "0440" "0444" (or $.midships.openShift (hasKey $podSecurity "fsGroup")) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 999 }}
        runAsGroup: {{ 999 }}
        fsGroup: {{ 999 }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      {{- $strict := .Values.server.pod.antiAffinity }}
      {{- if .Values.server.pod.affinity }}
      affinity:
        {{- toYaml .Values.server.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "rabbitmq.fullName" $ }}
                  midships/component: server

          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rabbitmq.fullName" $ }}
                    midships/component: server

          {{- end }}
      {{- end }}
      terminationGracePeriodSeconds: {{ include "rabbitmq.stopSeconds" . }}
      {{- if and $.Values.server.pod.initContainers (not (false)) }}
      initContainers:
      {{- end }}
        {{- range $.Values.server.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: rabbitmq
          image: {{ include "rabbitmq.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command: [sh, /etc/rabbitmq/start.sh]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RABBITMQ_NODENAME
              value: rabbit@$(MIDSHIPS_POD_NAME).{{ include "rabbitmq.nodeDomain" . }}
            - name: MIDSHIPS_POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: HOME
              value: /var/lib/rabbitmq
            - name: RABBITMQ_USE_LONGNAME
              value: "true"
            - name: RABBITMQ_MNESIA_BASE
              value: /var/lib/rabbitmq/mnesia
            - name: RABBITMQ_CONFIG_FILES
              value: /run/midships/conf.d
            {{- if lt (include "rabbitmq.watermarkMebibytes" . | int) 200 }}
            - name: MIDSHIPS_SMALL_NODE
              value: "true"
            {{- end }}
            {{- if .Values.tls.interNode }}
            - name: MIDSHIPS_INTER_NODE_TLS
              value: "true"
            {{- end }}
            {{- range $index, $_ := .Values.tuning.secretConfiguration }}
            - name: MIDSHIPS_SETTING_{{ $index }}
              valueFrom:
                secretKeyRef:
                  name: {{ .secretName | quote }}
                  key: {{ default "password" .secretKey | quote }}
            {{- end }}
            {{- with .Values.server.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.server.pod.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            {{- range $name, $port := set (include "rabbitmq.clientPorts" . | fromYaml) "management" 15672 }}
            - name: {{ $name }}
              containerPort: {{ $port }}
            {{- end }}
            {{- if .Values.metrics.enabled }}
            - name: metrics
              containerPort: 15692
            {{- end }}
          readinessProbe:
            tcpSocket:
              port: {{ ternary "amqps" "amqp" .Values.tls.enforced }}
            {{- with $.Values.server.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 3 "timeoutSeconds" 3) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 3
            timeoutSeconds: 3
            {{- end }}
          lifecycle:
            preStop:
              exec:
                command: [sh, /etc/rabbitmq/drain.sh, "{{ div (include "rabbitmq.stopSeconds" .) 3 | max 1 }}"]
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq.resources" .Values.server.resources | nindent 12 }}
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
              mountPath: /var/lib/rabbitmq
            - name: run
              mountPath: /run/midships
            - name: tmp
              mountPath: /tmp
            - name: logs
              mountPath: /var/log/rabbitmq
            - name: configuration
              mountPath: /etc/rabbitmq
              readOnly: true
            {{- if .Values.tls.secretName }}
            - name: certificates
              mountPath: /etc/rabbitmq-tls
              readOnly: true
            {{- end }}
            {{- if .Values.migration.tlsSecretName }}
            - name: midships-source-tls
              mountPath: /etc/midships-source-tls
              readOnly: true
            {{- end }}
            {{- with .Values.server.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        - name: agent
          image: {{ include "rabbitmq.image" (dict "root" . "image" .Values.hook.image) | quote }}
          imagePullPolicy: {{ .Values.hook.image.pullPolicy }}
          args: [rabbitmq-agent]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RABBITMQ_NODENAME
              value: rabbit@$(MIDSHIPS_POD_NAME).{{ include "rabbitmq.nodeDomain" . }}
          ports:
            - name: agent
              containerPort: 15680
          readinessProbe:
            httpGet:
              path: /ready
              port: agent
            periodSeconds: 3
            timeoutSeconds: 3
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq.resources" .Values.agent.resources | nindent 12 }}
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
              mountPath: /var/lib/rabbitmq
            - name: run
              mountPath: /run/midships
            - name: agent
              mountPath: /etc/midships-agent
              readOnly: true
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
        {{- range $.Values.server.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        {{- if eq .Values.persistence.storage.mode "EmptyDir" }}
        - name: data
          emptyDir:
            sizeLimit: {{ .Values.persistence.storage.size }}
        {{- end }}
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        - name: tmp
          emptyDir: {}
        - name: logs
          emptyDir: {}
        - name: configuration
          configMap:
            name: {{ include "rabbitmq.fullName" . }}-server
        - name: agent
          configMap:
            name: {{ include "rabbitmq.fullName" . }}-agent
        - name: credentials
          {{- include "rabbitmq.projectedSecrets" (dict "files" (include "rabbitmq.credentials" . | fromYaml) "optional" false) | nindent 10 }}
        {{- with .Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            {{- if $.midships.hasOldValues }}
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key

            {{- end }}
        {{- end }}
        {{- with .Values.migration.tlsSecretName }}
        - name: midships-source-tls
          secret:
            secretName: {{ . | quote }}
            optional: true
        {{- end }}
        {{- with .Values.server.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}

{{/* Lets the pre-upgrade Job detect that an upgrade changes the pods. */}}
{{- define "rabbitmq.serverTemplateDigest" -}}
{{- include "rabbitmq.serverTemplate" . | sha256sum }}
{{- end }}
{{- $name := include "rabbitmq.fullName" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "rabbitmq.fullName" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
  {{- with include "rabbitmq.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- if and $.Values.serviceAccount.create (not (eq $.Values.serviceAccount.name "" (include "rabbitmq.fullName" $))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $.Values.serviceAccount.name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
  {{- with include "rabbitmq.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-server
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: server
  annotations:
    midships/template: {{ include "rabbitmq.serverTemplateDigest" . }}
    {{- with include "rabbitmq.protectedAnnotations" $ | fromJson }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ ternary 0 (int .Values.replicas) $.Values.stopped }}
  # After a full outage no node becomes ready without its peers, so all must start together.
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  {{- if eq .Values.persistence.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ .Values.persistence.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "rabbitmq.serverSelector" . | nindent 6 }}
  template:
{{- include "rabbitmq.serverTemplate" . }}
  {{- if eq $.Values.persistence.storage.mode "StorageClass" }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          midships/cluster: {{ include "rabbitmq.fullName" $ }}
      spec:
        accessModes:
          - {{ $.Values.persistence.storage.accessMode }}
        {{- with $.Values.persistence.storage.className }}
        storageClassName: {{ trimPrefix "-" . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.persistence.storage.size }}
  {{- end }}
{{- if gt (int .Values.replicas) 1 }}
{{- if $.Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-server
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: server
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  maxUnavailable: {{ div (sub (min $.Values.replicas (default $.Values.replicas $.Values.queues.replicas)) 1) 2 | min $.Values.podDisruptionBudget.maxUnavailable | max 1 }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      midships/cluster: {{ include "rabbitmq.fullName" $ }}
      midships/component: server
{{- end }}
{{- end }}
