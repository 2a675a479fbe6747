{{- include "rocketmq.prepare" . -}}
{{/* The brokers: a headless Service and a PodDisruptionBudget for all, a Service and a StatefulSet for each of them. */}}
{{/* A digest of what a broker's pod is made of, by which the hook program knows whether an upgrade changes it. */}}
{{- define "rocketmq.brokerTemplateDigest" -}}
{{- include "rocketmq.brokerTemplate" (merge (dict "group" 0 "number" 0) .) | sha256sum }}
{{- end }}

{{/* The pod of a broker, as its StatefulSet has it: takes the root with the group and the number in it. */}}
{{- define "rocketmq.brokerTemplate" -}}
{{- $group := .group }}
{{- $number := .number }}
{{- $service := printf "%s-broker" (include "rocketmq.fullName" .) }}
{{- $role := include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}
{{- $label := include "rocketmq.brokerLabel" (dict "root" $ "number" $number) }}
{{- $port := include "rocketmq.brokerPort" (dict "root" $ "group" $group "number" $number) | int }}
{{- $startsClosed := and (eq $number 0) (eq $.Values.brokers.replication "Synchronous") (not $.Values.controllers.enabled) }}
    metadata:
      labels:
        {{- include "rocketmq.podLabels" $ | nindent 8 }}
        midships/component: broker
        midships/group: {{ $group | quote }}
        {{ $label }}
        {{- if $.Values.metrics.enabled }}
        midships/metrics: {{ include "rocketmq.fullName" $ }}
        {{- end }}
        {{- with $.Values.brokers.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What brokers read only when they start: a change of it is a change of the pod.
        midships/configuration: {{ include "rocketmq.brokerConfiguration" (merge (dict "online" false) $) | sha256sum }}
        {{- with merge (dict) $.Values.brokers.pod.annotations (include "rocketmq.scraped" $ | fromYaml) }}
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
      {{- if $.Values.brokers.pod.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with $.Values.brokers.pod.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.Values.brokers.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.brokers.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $zoned := ($.Values.zones).enabled }}
      {{- if or $zoned $.Values.brokers.pod.topologySpread }}
      topologySpreadConstraints:
        {{- if $zoned }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: {{ $.Values.zones.count | default 3 | int }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" $ }}
              midships/component: broker
              midships/group: {{ $.group | quote }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" $ }}
              midships/component: broker
        {{- end }}
        {{- range $.Values.brokers.pod.topologySpread }}
        {{- if not (and $zoned (eq .topologyKey "topology.kubernetes.io/zone")) }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" $ }}
              midships/component: broker
        {{- end }}
        {{- end }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rocketmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.brokers.pod.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (3000) "runAsGroup" (3000) "fsGroup" (3000) "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rocketmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.brokers.pod.securityContext) }}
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
      {{- $owned := eq $.Values.brokers.storage.mode "HostPath" }}
      {{- $balanced := eq (toString $.Values.outside.advertise) "LoadBalancer" }}
      {{- if or $owned $balanced $.Values.tls.secretName }}
      initContainers:
        {{- if $balanced }}
        - name: address
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args:
            - service-address
            - {{ include "rocketmq.fullName" $ }}-broker-{{ $group }}-{{ include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}-outside
            - /var/rocketmq/advertised-host
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rocketmq.resources" $.Values.hook.resources | nindent 12 }}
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
            - name: home
              mountPath: /var/rocketmq
            - name: midships-api-token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
        {{- end }}
        {{- if $owned }}
        # The kubelet makes the directory for root; only root may hand it over to the user of the server.
        - name: owner
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.brokers.image) | quote }}
          imagePullPolicy: {{ $.Values.brokers.image.pullPolicy }}
          command: ["chown", "{{ coalesce $containerSecurity.runAsUser $podSecurity.runAsUser 3000 | int64 }}:{{ coalesce $containerSecurity.runAsGroup $podSecurity.runAsGroup 3000 | int64 }}", "/data"]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          resources:
            {{- include "rocketmq.resources" $.Values.brokers.resources | nindent 12 }}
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
        {{- if $.Values.tls.secretName }}
        # A shell cannot speak TLS.
        - name: program
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: ["place", "/midships"]
          resources:
            {{- include "rocketmq.resources" $.Values.hook.resources | nindent 12 }}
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
            - name: program
              mountPath: /midships
        {{- end }}
      {{- end }}
      {{- if and $.Values.brokers.pod.initContainers (not (or $owned $balanced $.Values.tls.secretName)) }}
      initContainers:
      {{- end }}
        {{- range $.Values.brokers.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}

      {{- $strict := $.Values.brokers.pod.antiAffinity }}
      {{- if $.Values.brokers.pod.affinity }}
      affinity:
        {{- toYaml $.Values.brokers.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "rocketmq.fullName" $ }}
                  midships/component: broker
                  midships/group: {{ $group | quote }}

          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- if eq $strict "Soft" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rocketmq.fullName" $ }}
                    midships/component: broker
                    midships/group: {{ $group | quote }}

            {{- end }}
            - weight: 50
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rocketmq.fullName" $ }}
                    midships/component: broker

      {{- end }}
      terminationGracePeriodSeconds: {{ default (add (include "rocketmq.drainSeconds" $ | int) 90) (int $.Values.brokers.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: broker
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.brokers.image) | quote }}
          imagePullPolicy: {{ $.Values.brokers.image.pullPolicy }}
          command: ["sh", "/scripts/broker.sh"]
          {{- if or (eq $number 0) $.Values.controllers.enabled }}
          lifecycle:
            preStop:
              exec:
                command: ["sh", "/scripts/drain.sh"]
          {{- end }}
          env:
            - name: MIDSHIPS_HEAP_MEGABYTES
              value: {{ include "rocketmq.heap.brokers" $ | quote }}
            - name: MIDSHIPS_DIRECT_MEMORY_MEGABYTES
              value: {{ include "rocketmq.directMemory.brokers" $ | quote }}
            {{- $advertise := $.Values.outside.advertise | default "ClusterDNS" }}
            {{- if eq $advertise "NodeIP" }}
            - name: MIDSHIPS_HOST
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            {{- else if eq $advertise "Host" }}
            - name: MIDSHIPS_HOST
              value: {{ $.Values.outside.host | quote }}
            {{- end }}
            - name: {{ eq $advertise "ClusterDNS" | ternary "MIDSHIPS_HOST" "MIDSHIPS_SERVICE_HOST" }}
              value: {{ include "rocketmq.brokerHost" (dict "root" $ "group" $group "role" $role) | quote }}
            {{- if $.Values.outside.nodePorts }}
            - name: MIDSHIPS_PORT
              value: {{ $port | quote }}
            {{- end }}
            - name: MIDSHIPS_CLUSTER
              value: {{ include "rocketmq.clusterName" $ | quote }}
            - name: MIDSHIPS_BROKER
              value: {{ printf "%s-%d" ($.Values.brokers.namePrefix | default (printf "%s_%s" $.Release.Namespace $service)) $group | quote }}
            {{- if $.Values.controllers.enabled }}
            - name: MIDSHIPS_GROUP_HOSTS
              value: {{ printf "%s-%d-" $service $group | quote }}
            {{- else }}
            - name: MIDSHIPS_BROKER_ID
              value: {{ $number | quote }}
            {{- end }}
            {{- if $startsClosed }}
            - name: MIDSHIPS_STARTS_CLOSED
              value: "yes"
            {{- end }}
            - name: MIDSHIPS_DRAIN_SECONDS
              value: {{ include "rocketmq.drainSeconds" $ | quote }}
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- if $.Values.tls.secretName }}
            - name: MIDSHIPS_TLS
              value: {{ ternary "enforcing" "permissive" $.Values.tls.enforced }}
            {{- end }}
            {{- with $.Values.brokers.jvmOptions }}
            - name: MIDSHIPS_JVM_OPTIONS
              value: {{ join " " . | replace "$" "$$" | quote }}
            {{- end }}
            {{- with $.Values.brokers.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.brokers.pod.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: broker
              containerPort: {{ $port }}
            - name: replication
              containerPort: {{ add $port 1 }}
            - name: fast
              containerPort: {{ sub $port 2 }}
            {{- if $.Values.metrics.enabled }}
            - name: metrics
              containerPort: 5557
            {{- end }}
          startupProbe:
            {{- if $startsClosed }}
            exec:
              command: ["sh", "/scripts/opening.sh"]
            periodSeconds: {{ ternary 1 2 $.midships.fastStartup }}
            timeoutSeconds: 60
            failureThreshold: {{ ternary 2 1 $.midships.fastStartup | mul (div (add (int $.Values.brokers.pod.startupSeconds) 31) 2) }}
            {{- else if and $.midships.probesRegistration (or (eq $number 0) $.Values.controllers.enabled) }}
            exec:
              command: ["sh", "/scripts/opening.sh"]
            periodSeconds: {{ ternary 1 5 $.midships.fastStartup }}
            timeoutSeconds: 60
            failureThreshold: {{ ternary 5 1 $.midships.fastStartup | mul (div (add (int $.Values.brokers.pod.startupSeconds) 4) 5) }}
            {{- else }}
            tcpSocket:
              port: {{ $port }}
            periodSeconds: {{ ternary 1 5 $.midships.fastStartup }}
            failureThreshold: {{ ternary 5 1 $.midships.fastStartup | mul (div (add (int $.Values.brokers.pod.startupSeconds) 4) 5) }}
            {{- end }}
          readinessProbe:
            tcpSocket:
              port: {{ $port }}
            {{- with $.Values.brokers.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5 "timeoutSeconds" 5) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 5
            timeoutSeconds: 5
            {{- end }}
          livenessProbe:
            tcpSocket:
              port: {{ $port }}
            {{- with $.Values.brokers.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "rocketmq.resources" $.Values.brokers.resources | nindent 12 }}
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
              {{- if eq $.Values.brokers.storage.mode "HostPath" }}
              subPathExpr: "{{ $.Release.Namespace }}/$(MIDSHIPS_POD_NAME)"
              {{- end }}
            - name: home
              mountPath: /var/rocketmq
            - name: temporary
              mountPath: /tmp
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: name-servers
              mountPath: /config/brokers
              readOnly: true
            {{- if $.Values.accessControl.secretName }}
            - name: credentials
              mountPath: /config/credentials
              readOnly: true
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /config/tls
              readOnly: true
            - name: program
              mountPath: /midships
              readOnly: true
            {{- end }}
            {{- with $.Values.brokers.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- range $.Values.brokers.pod.sidecars }}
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
        - name: name-servers
          configMap:
            name: {{ include "rocketmq.fullName" $ }}-brokers
        {{- if eq (toString $.Values.outside.advertise) "LoadBalancer" }}
        {{- include "rocketmq.addressToken" $ }}
        {{- end }}
        {{- with $.Values.accessControl.secretName }}
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $secretMode }}
        {{- end }}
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

        - name: program
          emptyDir:
            sizeLimit: 100Mi
        {{- end }}
        {{- if eq $.Values.brokers.storage.mode "EmptyDir" }}
        - name: data
          emptyDir:
            sizeLimit: {{ $.Values.brokers.storage.size }}
        {{- else if eq $.Values.brokers.storage.mode "HostPath" }}
        - name: data
          hostPath:
            path: {{ $.Values.brokers.storage.hostPath | quote }}
            type: DirectoryOrCreate
        {{- end }}
        {{- with $.Values.brokers.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $service := printf "%s-broker" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $service }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: broker
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
    midships/component: broker
  ports:
    # By their names: with ports of nodes each broker listens at others.
    - name: broker
      port: 10911
      targetPort: broker
    - name: replication
      port: 10912
      targetPort: replication
    - name: fast
      port: 10909
      targetPort: fast
{{- if $.Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $service }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: broker
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  maxUnavailable: {{ $.Values.brokers.replicasPerGroup | min $.Values.podDisruptionBudget.maxUnavailable | max 1 }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" $ }}
      midships/component: broker
{{- end }}
{{- $digest := include "rocketmq.brokerTemplateDigest" . }}
{{- range $group := until (int .Values.brokers.groups) }}
{{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
{{- $role := include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}
{{- $label := include "rocketmq.brokerLabel" (dict "root" $ "number" $number) }}
{{- $port := include "rocketmq.brokerPort" (dict "root" $ "group" $group "number" $number) | int }}
{{- $name := printf "%s-%d-%s" $service $group $role }}
---
# What the broker registers. Its address stays when the pod gets a new one: clients keep a name's address for 30 s, and
# would go on trying a pod that is gone for as long.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: broker
    midships/group: {{ $group | quote }}
    {{ $label }}
  {{- with include "rocketmq.protectedAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  # A broker registers itself before it is ready.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" $ }}
    midships/component: broker
    midships/group: {{ $group | quote }}
    {{ $label }}
  ports:
    - name: broker
      port: {{ $port }}
      targetPort: {{ $port }}
    - name: replication
      port: {{ add $port 1 }}
      targetPort: {{ add $port 1 }}
    - name: fast
      port: {{ sub $port 2 }}
      targetPort: {{ sub $port 2 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: broker
    midships/group: {{ $group | quote }}
    {{ $label }}
  annotations:
    midships/template: {{ $digest }}
    {{- with include "rocketmq.protectedAnnotations" $ | fromJson }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceName: {{ $service }}
  replicas: {{ ternary 0 1 $.Values.stopped }}
  updateStrategy:
    type: OnDelete
  {{- if eq $.Values.brokers.storage.mode "StorageClass" }}
  # A broker that leaves is a StatefulSet that is deleted: a rule keeps onScaleIn and onUninstall alike.
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: {{ ternary "Delete" "Retain" (and (eq $.Values.brokers.storage.onUninstall "Delete") (eq $.Values.brokers.storage.onScaleIn "Delete")) }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" $ }}
      midships/component: broker
      midships/group: {{ $group | quote }}
      {{ $label }}
  template:
{{- include "rocketmq.brokerTemplate" (merge (dict "group" $group "number" $number) $) }}
  {{- if eq $.Values.brokers.storage.mode "StorageClass" }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          midships/cluster: {{ include "rocketmq.fullName" $ }}
      spec:
        accessModes:
          - {{ $.Values.brokers.storage.accessMode }}
        {{- with $.Values.brokers.storage.className }}
        storageClassName: {{ trimPrefix "-" . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.brokers.storage.size }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
