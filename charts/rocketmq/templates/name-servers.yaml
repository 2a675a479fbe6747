{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The name servers: a headless Service, a PodDisruptionBudget and a StatefulSet. */}}
{{/* The pod of a name server, as its StatefulSet has it. */}}
{{- define "rocketmq@0.8.0.nameServerTemplate" }}
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.podLabels" . | nindent 8 }}
        midships/component: name-server
        midships/checks-defaults: "true"
        {{- with .Values.nameServers.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.nameServers.pod.annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "rocketmq@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.nameServers.pod) $) }}
      {{- include "rocketmq@0.8.0.topologySpread" (merge (dict "constraints" $.Values.nameServers.pod.topologySpread
              "isApart" (and $.Values.spreadOverNodes (eq $.Values.nameServers.pod.antiAffinity "Soft")
                (not $.Values.nameServers.pod.affinity)) "peers" (list "midships/component: name-server")
              "spreadLabel" "midships/component: name-server") $) }}
      {{- $security := dict "root" $ "overrides" $.Values.nameServers.pod "user" 3000 "group" 3000 "hasVolumes" true }}
      {{- include "rocketmq@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "rocketmq@0.8.0.podSecurityContext" $security | nindent 8 }}
      initContainers:
        {{- if eq $.Values.nameServers.storage.mode "HostPath" }}
        {{- include "rocketmq@0.8.0.ownerContainer" (merge (dict
                "ownerImage" (include "rocketmq@0.8.0.image" (dict "root" $ "image" $.Values.nameServers.image))
                "pullPolicy" $.Values.nameServers.image.pullPolicy "resources" $.Values.nameServers.resources "user" 3000
                "security" $security) $) | nindent 8 }}
        {{- end }}
        {{- include "rocketmq@0.8.0.programContainer" (merge (dict "resources" $.Values.nameServers.resources "security" $security) $) | nindent 8 }}
        {{- range $.Values.nameServers.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      {{- include "rocketmq@0.8.0.affinity" (merge (dict "peers" "midships/component: name-server" "pod" $.Values.nameServers.pod) $) }}
      terminationGracePeriodSeconds: {{ default 60 (int .Values.nameServers.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: name-server
          image: {{ include "rocketmq@0.8.0.image" (dict "root" . "image" .Values.nameServers.image) | quote }}
          imagePullPolicy: {{ .Values.nameServers.image.pullPolicy }}
          command: ["/scripts/midships-pod", "run", "name-server"]
          env:
            - name: MIDSHIPS_ROLE
              value: name-server
            # As rendered, so that a pod notices when it was copied to another namespace.
            - name: MIDSHIPS_NAMESPACE
              value: {{ $.Release.Namespace | quote }}
            - name: MIDSHIPS_SERVER_PORT
              value: "9876"
            - name: MIDSHIPS_STATUS_PORT
              value: "{{ sub 9876 1 }}"
            - name: MIDSHIPS_STARTUP_SECONDS
              value: "{{ int $.Values.nameServers.pod.startupSeconds }}"
            - name: MIDSHIPS_HEAP_MEGABYTES
              value: {{ include "rocketmq@0.8.0.heap.nameServers" $ | quote }}
            - name: MIDSHIPS_DIRECT_MEMORY_MEGABYTES
              value: {{ include "rocketmq@0.8.0.directMemory.nameServers" $ | quote }}
            - name: MIDSHIPS_OVERHEAD_MEGABYTES
              value: "72"
            {{- with .Values.nameServers.configuration }}
            {{- $lines := list }}
            {{- range $key, $value := . }}
            {{- $lines = append $lines (print $key "=" (ternary $value (toJson $value) (kindIs "string" $value))) }}
            {{- end }}
            - name: MIDSHIPS_CONFIGURATION
              value: {{ join "\n" $lines | replace "\\" "\\\\" | replace "$" "$$" | quote }}
            {{- end }}
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- if $.Values.tls.secretName }}
            - name: MIDSHIPS_TLS
              value: {{ ternary "enforcing" "permissive" $.Values.tls.enforced }}
            {{- end }}
            {{- with $.Values.nameServers.jvmOptions }}
            - name: MIDSHIPS_JVM_OPTIONS
              value: {{ join " " . | replace "$" "$$" | quote }}
            {{- end }}
            {{- with $.Values.nameServers.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.nameServers.pod.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: name-server
              containerPort: 9876
            - name: status
              containerPort: {{ sub 9876 1 }}
          readinessProbe:
            httpGet:
              path: /ready
              port: status
            {{- with $.Values.nameServers.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5 "timeoutSeconds" 5) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 1
            timeoutSeconds: 5
            {{- end }}
          livenessProbe:
            httpGet:
              path: /alive
              port: status
            {{- with $.Values.nameServers.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "rocketmq@0.8.0.resources" .Values.nameServers.resources | nindent 12 }}
          securityContext:
            {{- include "rocketmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
              {{- if eq $.Values.nameServers.storage.mode "HostPath" }}
              subPathExpr: "{{ $.Release.Namespace }}/$(MIDSHIPS_POD_NAME)"
              {{- end }}
            - name: home
              mountPath: /var/rocketmq
            - name: temporary
              mountPath: /tmp
            - name: scripts
              mountPath: /scripts
              readOnly: true
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /config/tls
              readOnly: true
            {{- end }}
            {{- with $.Values.nameServers.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- range $.Values.nameServers.pod.sidecars }}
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
        {{- include "rocketmq@0.8.0.dataVolume" (merge (dict "hostPath" $.Values.nameServers.storage.hostPath
                "mode" $.Values.nameServers.storage.mode "size" $.Values.nameServers.storage.size) $) }}
        {{- with $.Values.nameServers.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $name := printf "%s-name-server" (include "rocketmq@0.8.0.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "name-server" "name" $name) $) | nindent 2 }}
spec:
  clusterIP: None
  # Brokers and clients keep a server's name over its restarts.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
    midships/component: name-server
  ports:
    - name: name-server
      port: 9876
      targetPort: 9876
{{- include "rocketmq@0.8.0.disruptionBudget" (merge (dict "component" "name-server" "name" $name "spare" (sub $.Values.nameServers.count 1)) $) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict
          "annotations" (list (print "midships/template: " (include "rocketmq@0.8.0.nameServerTemplate" . | sha256sum)))
          "component" "name-server" "name" $name "userAnnotations" (include "rocketmq@0.8.0.protectedAnnotations" $ | fromJson)) $)
      | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ ternary 0 (int .Values.nameServers.count) $.Values.stopped }}
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  {{- if eq .Values.nameServers.storage.mode "StorageClass" }}
  persistentVolumeClaimRetentionPolicy:
    # The post-upgrade Job applies onScaleIn, and only to pods that were drained.
    whenScaled: Retain
    whenDeleted: {{ .Values.nameServers.storage.onUninstall }}
  {{- end }}
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
      midships/component: name-server
  template:
{{- include "rocketmq@0.8.0.nameServerTemplate" . }}
  {{- if eq $.Values.nameServers.storage.mode "StorageClass" }}
  {{- include "rocketmq@0.8.0.claimTemplates" (merge (dict "accessMode" $.Values.nameServers.storage.accessMode
          "className" $.Values.nameServers.storage.className "size" $.Values.nameServers.storage.size) $) | nindent 2 }}
  {{- end }}
{{- end }}
