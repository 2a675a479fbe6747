{{- include "rocketmq.prepare" . -}}
{{/* The console: its configuration, a Service and a Deployment. */}}
{{/* What the console reads at start, over what is in its image. */}}
{{- define "rocketmq.consoleConfiguration" }}
server:
  port: 8082
management:
  endpoints:
    web:
      exposure:
        include: health
  endpoint:
    health:
      probes:
        enabled: true
{{- if .Values.accessControl.secretName }}
spring:
  config:
    import: configtree:/config/credentials/
{{- end }}
rocketmq:
  config:
    namesrvAddrs:
      - {{ include "rocketmq.nameServerList" . | quote }}
    {{- if .Values.proxy.enabled }}
    proxyAddr: {{ printf "%s:8080" (include "rocketmq.proxyHost" .) | quote }}
    proxyAddrs:
      - {{ printf "%s:8080" (include "rocketmq.proxyHost" .) | quote }}
    {{- end }}
    dataPath: /data
    isVIPChannel: "false"
    loginRequired: true
    authMode: file
    useTLS: {{ not (empty .Values.tls.secretName) }}
{{- end }}
{{- if .Values.console.enabled }}
{{- $name := printf "%s-console" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: console
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  application.yml: |
    {{- include "rocketmq.consoleConfiguration" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: console
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
    midships/component: console
  ports:
    - name: http
      port: 8082
      targetPort: 8082
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: console
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  # Who has logged in stands in its memory.
  replicas: {{ ternary 0 1 $.Values.stopped }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq.fullName" . }}
      midships/component: console
  template:
    metadata:
      labels:
        {{- include "rocketmq.podLabels" . | nindent 8 }}
        midships/component: console
        {{- with .Values.console.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        midships/configuration: {{ include "rocketmq.consoleConfiguration" . | sha256sum }}
        {{- with .Values.console.pod.annotations }}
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
      {{- if $.Values.console.pod.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with $.Values.console.pod.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.Values.console.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.console.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $zoned := ($.Values.zones).enabled }}
      {{- if or $zoned $.Values.console.pod.topologySpread }}
      topologySpreadConstraints:
        {{- if $zoned }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" $ }}
              midships/component: console
        {{- end }}
        {{- range $.Values.console.pod.topologySpread }}
        {{- if not (and $zoned (eq .topologyKey "topology.kubernetes.io/zone")) }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq.fullName" $ }}
              midships/component: console
        {{- end }}
        {{- end }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rocketmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.console.pod.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (3000) "runAsGroup" (3000) "fsGroup" (3000) "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rocketmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.console.pod.securityContext) }}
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
      {{- $strict := .Values.console.pod.antiAffinity }}
      {{- if .Values.console.pod.affinity }}
      affinity:
        {{- toYaml .Values.console.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "rocketmq.fullName" $ }}
                  midships/component: console

          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rocketmq.fullName" $ }}
                    midships/component: console

          {{- end }}
      {{- end }}
      terminationGracePeriodSeconds: {{ default 30 (int .Values.console.pod.terminationGracePeriodSeconds) }}
      {{- if and $.Values.console.pod.initContainers (not (false)) }}
      initContainers:
      {{- end }}
        {{- range $.Values.console.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: console
          image: {{ include "rocketmq.image" (dict "root" . "image" .Values.console.image) | quote }}
          imagePullPolicy: {{ .Values.console.image.pullPolicy }}
          env:
            - name: SPRING_CONFIG_ADDITIONAL_LOCATION
              value: /config/console/
            - name: JAVA_OPTS
              value: >-
                -Xms{{ include "rocketmq.heap.console" . }}m -Xmx{{ include "rocketmq.heap.console" . }}m
                -XX:MaxDirectMemorySize={{ include "rocketmq.directMemory.console" . }}m
                -XX:+ExitOnOutOfMemoryError -XX:+PerfDisableSharedMem
                -Duser.home=/data -Djava.io.tmpdir=/tmp -Dsun.net.inetaddr.ttl=10
                {{- if .Values.tls.secretName }}
                -Dtls.test.mode.enable=false -Dtls.client.authServer=true -Dtls.client.trustCertPath=/config/tls/ca.crt
                {{- end }}
            {{- with .Values.console.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.console.pod.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: http
              containerPort: 8082
          startupProbe:
            tcpSocket:
              port: 8082
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: {{ div (add (int .Values.console.pod.startupSeconds) 4) 5 }}
          readinessProbe:
            tcpSocket:
              port: 8082
            {{- with $.Values.console.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 5) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 5
            {{- end }}
          livenessProbe:
            tcpSocket:
              port: 8082
            {{- with $.Values.console.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "rocketmq.resources" .Values.console.resources | nindent 12 }}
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
            - name: users
              mountPath: /data/users.properties
              subPath: users.properties
              readOnly: true
            - name: temporary
              mountPath: /tmp
            - name: configuration
              mountPath: /config/console
              readOnly: true
            {{- if .Values.accessControl.secretName }}
            - name: credentials
              mountPath: /config/credentials
              readOnly: true
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: certificates
              mountPath: /config/tls
              readOnly: true
            {{- end }}
            {{- with .Values.console.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- range $.Values.console.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: data
          emptyDir:
            sizeLimit: 2Gi
        - name: users
          secret:
            secretName: {{ .Values.console.usersSecretName | quote }}
            defaultMode: {{ $secretMode }}
            items:
              - key: users.properties
                path: users.properties
        - name: temporary
          emptyDir: {}
        - name: configuration
          configMap:
            name: {{ $name }}
        {{- with .Values.accessControl.secretName }}
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $secretMode }}
            items:
              - key: accessKey
                path: rocketmq/config/accessKey
              - key: secretKey
                path: rocketmq/config/secretKey
        {{- end }}
        {{- with .Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $secretMode }}
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt

        {{- end }}
        {{- with .Values.console.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
