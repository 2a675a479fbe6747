{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The brokers: a headless Service and a PodDisruptionBudget for all, a Service and a StatefulSet for each of them. */}}
{{/* A digest of what a broker's pod is made of, by which the hook program knows whether an upgrade changes it. */}}
{{- define "rocketmq@0.8.0.brokerTemplateDigest" -}}
{{- include "rocketmq@0.8.0.brokerTemplate" (merge (dict "group" 0 "number" 0) .) | sha256sum }}
{{- end }}

{{/* The pod of a broker, as its StatefulSet has it: takes the root with the group and the number in it. */}}
{{- define "rocketmq@0.8.0.brokerTemplate" -}}
{{- $group := .group }}
{{- $number := .number }}
{{- $service := printf "%s-broker" (include "rocketmq@0.8.0.fullName" .) }}
{{- $role := include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}
{{- $label := include "rocketmq@0.8.0.brokerLabel" (dict "root" $ "number" $number) }}
{{- $port := include "rocketmq@0.8.0.brokerPort" (dict "root" $ "group" $group "number" $number) | int }}
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.podLabels" $ | nindent 8 }}
        midships/component: broker
        midships/checks-defaults: "true"
        midships/group: {{ $group | quote }}
        {{ $label }}
        {{- if and $.Values.spreadOverNodes (not $.Values.controllers.enabled) }}
        midships/spread: {{ ternary "master" (print $group) (eq $number 0) | quote }}
        {{- end }}
        {{- if $.Values.metrics.enabled }}
        midships/metrics: {{ include "rocketmq@0.8.0.fullName" $ }}
        {{- end }}
        {{- with $.Values.brokers.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What brokers read only when they start: a change of it is a change of the pod.
        midships/configuration: {{ include "rocketmq@0.8.0.brokerConfiguration" (merge (dict "online" false) $) | sha256sum }}
        {{- with merge (dict) $.Values.brokers.pod.annotations (include "rocketmq@0.8.0.scraped" $ | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "rocketmq@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.brokers.pod) $) }}
      {{- include "rocketmq@0.8.0.topologySpread" (merge (dict "constraints" $.Values.brokers.pod.topologySpread
              "copiesLabel" (print "midships/group: " ($.group | quote))
              "isApart" (and $.Values.spreadOverNodes (eq $.Values.brokers.pod.antiAffinity "Soft") (not $.Values.brokers.pod.affinity))
              "peers" (list "midships/component: broker") "spreadLabel" "midships/component: broker") $) }}
      {{- $security := dict "root" $ "overrides" $.Values.brokers.pod "user" 3000 "group" 3000 "hasVolumes" true }}
      {{- include "rocketmq@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "rocketmq@0.8.0.podSecurityContext" $security | nindent 8 }}
      initContainers:
        {{- if eq (toString $.Values.outside.advertise) "LoadBalancer" }}
        - name: address
          image: {{ include "rocketmq@0.8.0.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args:
            - service-address
            - {{ include "rocketmq@0.8.0.fullName" $ }}-broker-{{ $group }}-{{ include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}-outside
            - /var/rocketmq/advertised-host
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rocketmq@0.8.0.resources" $.Values.hook.resources | nindent 12 }}
          securityContext:
            {{- include "rocketmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: home
              mountPath: /var/rocketmq
            - name: midships-api-token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
        {{- end }}
        {{- if eq $.Values.brokers.storage.mode "HostPath" }}
        {{- include "rocketmq@0.8.0.ownerContainer" (merge (dict
                "ownerImage" (include "rocketmq@0.8.0.image" (dict "root" $ "image" $.Values.brokers.image))
                "pullPolicy" $.Values.brokers.image.pullPolicy "resources" $.Values.brokers.resources "user" 3000
                "security" $security) $) | nindent 8 }}
        {{- end }}
        {{- include "rocketmq@0.8.0.programContainer" (merge (dict "resources" $.Values.brokers.resources "security" $security) $) | nindent 8 }}
        {{- range $.Values.brokers.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      {{- $strict := $.Values.brokers.pod.antiAffinity }}
      {{- if $.Values.brokers.pod.affinity }}
      affinity:
        {{- toYaml $.Values.brokers.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        {{- if and $.Values.spreadOverNodes (eq $strict "Soft") (not $.Values.controllers.enabled) }}
        # A master shares its node with another group's replica. In any order of scheduling, that leaves a node for each other master.
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
                    midships/component: broker
                  matchExpressions:
                    - {key: midships/group, operator: NotIn, values: [{{ quote $group }}]}
                    - {key: midships/spread, operator: {{ ternary "NotIn" "In" (eq $number 0) }}, values: [master]}
        {{- end }}
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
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
                    midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
                    midships/component: broker
                    midships/group: {{ $group | quote }}

            {{- end }}
            - weight: 50
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
                    midships/component: broker

      {{- end }}
      terminationGracePeriodSeconds: {{ default (add (include "rocketmq@0.8.0.drainSeconds" $ | int) 90) (int $.Values.brokers.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: broker
          image: {{ include "rocketmq@0.8.0.image" (dict "root" $ "image" $.Values.brokers.image) | quote }}
          imagePullPolicy: {{ $.Values.brokers.image.pullPolicy }}
          command: ["/scripts/midships-pod", "run", "broker"]
          env:
            - name: MIDSHIPS_ROLE
              value: broker
            # As rendered, so that a pod notices when it was copied to another namespace.
            - name: MIDSHIPS_NAMESPACE
              value: {{ $.Release.Namespace | quote }}
            - name: MIDSHIPS_SERVER_PORT
              value: "{{ $port }}"
            - name: MIDSHIPS_STATUS_PORT
              value: "{{ sub $port 1 }}"
            - name: MIDSHIPS_STARTUP_SECONDS
              value: "{{ int $.Values.brokers.pod.startupSeconds }}"
            - name: MIDSHIPS_HEAP_MEGABYTES
              value: {{ include "rocketmq@0.8.0.heap.brokers" $ | quote }}
            - name: MIDSHIPS_DIRECT_MEMORY_MEGABYTES
              value: {{ include "rocketmq@0.8.0.directMemory.brokers" $ | quote }}
            - name: MIDSHIPS_OVERHEAD_MEGABYTES
              value: "160"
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
              value: {{ include "rocketmq@0.8.0.brokerHost" (dict "root" $ "group" $group "role" $role) | quote }}
            {{- if $.Values.outside.nodePorts }}
            - name: MIDSHIPS_PORT
              value: {{ $port | quote }}
            {{- end }}
            {{- $isNumbered := include "rocketmq@0.8.0.numbersBrokers" $ }}
            {{- if and $.Values.controllers.enabled (not $isNumbered) }}
            # Older hooks would take these brokers for fixed masters and replicas. They refuse a rollback when they see this reference.
            - name: CONTROLLERS_NEED_CHART_0_6_OR_LATER
              value: {{ include "rocketmq@0.8.0.clusterName" $ | quote }}
            - name: MIDSHIPS_CLUSTER
              value: $(CONTROLLERS_NEED_CHART_0_6_OR_LATER)
            {{- else }}
            - name: MIDSHIPS_CLUSTER
              value: {{ include "rocketmq@0.8.0.clusterName" $ | quote }}
            {{- end }}
            - name: MIDSHIPS_BROKER
              value: {{ printf "%s-%d" ($.Values.brokers.namePrefix | default (printf "%s_%s" $.Release.Namespace $service)) $group | quote }}
            {{- if $.Values.controllers.enabled }}
            - name: MIDSHIPS_GROUP_HOSTS
              value: {{ printf "%s-%d-" $service $group | quote }}
            {{- end }}
            {{- if not $isNumbered }}
            - name: MIDSHIPS_BROKER_ID
              value: {{ $number | quote }}
            {{- end }}
            - name: MIDSHIPS_DRAIN_SECONDS
              value: {{ include "rocketmq@0.8.0.drainSeconds" $ | quote }}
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
            - name: status
              containerPort: {{ sub $port 1 }}
          readinessProbe:
            httpGet:
              path: /ready
              port: status
            {{- with $.Values.brokers.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5 "timeoutSeconds" 5) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 1
            timeoutSeconds: 5
            {{- end }}
          livenessProbe:
            httpGet:
              path: /alive
              port: status
            {{- with $.Values.brokers.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "rocketmq@0.8.0.resources" $.Values.brokers.resources | nindent 12 }}
          securityContext:
            {{- include "rocketmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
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
            {{- end }}
            {{- with $.Values.brokers.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- range $.Values.brokers.pod.sidecars }}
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
        - name: name-servers
          configMap:
            name: {{ include "rocketmq@0.8.0.fullName" $ }}-brokers
        {{- if eq (toString $.Values.outside.advertise) "LoadBalancer" }}
        {{- include "rocketmq@0.8.0.addressToken" $ }}
        {{- end }}
        {{- with $.Values.accessControl.secretName }}
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $security.secretMode }}
        {{- end }}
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
        {{- include "rocketmq@0.8.0.dataVolume" (merge (dict "hostPath" $.Values.brokers.storage.hostPath
                "mode" $.Values.brokers.storage.mode "size" $.Values.brokers.storage.size) $) }}
        {{- with $.Values.brokers.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $service := printf "%s-broker" (include "rocketmq@0.8.0.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "broker" "name" $service) $) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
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
{{- include "rocketmq@0.8.0.disruptionBudget" (merge (dict "component" "broker" "name" $service "spare" $.Values.brokers.replicasPerGroup) $) }}
{{- $digest := include "rocketmq@0.8.0.brokerTemplateDigest" . }}
{{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
{{- range $group := until (int $.Values.brokers.groups) }}
{{- $role := include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}
{{- $label := include "rocketmq@0.8.0.brokerLabel" (dict "root" $ "number" $number) }}
{{- $port := include "rocketmq@0.8.0.brokerPort" (dict "root" $ "group" $group "number" $number) | int }}
{{- $name := printf "%s-%d-%s" $service $group $role }}
---
# What the broker registers. Its address stays when the pod gets a new one: clients keep a name's address for 30 s, and
# would go on trying a pod that is gone for as long.
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "broker"
          "labels" (list (print "midships/group: " ($group | quote)) $label) "name" $name
          "userAnnotations" (include "rocketmq@0.8.0.protectedAnnotations" $ | fromJson)) $) | nindent 2 }}
spec:
  # A broker registers itself before it is ready.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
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
    - name: status
      port: {{ sub $port 1 }}
      targetPort: {{ sub $port 1 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "annotations" (list (print "midships/template: " $digest))
          "component" "broker" "labels" (list (print "midships/group: " ($group | quote)) $label) "name" $name
          "userAnnotations" (include "rocketmq@0.8.0.protectedAnnotations" $ | fromJson)) $) | nindent 2 }}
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
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
      midships/component: broker
      midships/group: {{ $group | quote }}
      {{ $label }}
  template:
{{- include "rocketmq@0.8.0.brokerTemplate" (merge (dict "group" $group "number" $number) $) }}
  {{- if eq $.Values.brokers.storage.mode "StorageClass" }}
  {{- include "rocketmq@0.8.0.claimTemplates" (merge (dict "accessMode" $.Values.brokers.storage.accessMode
          "className" $.Values.brokers.storage.className "size" $.Values.brokers.storage.size) $) | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
