{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The console: its configuration, a Service and a Deployment. */}}
{{/* What the console reads at start, over what is in its image. */}}
{{- define "rocketmq@0.8.0.consoleConfiguration" }}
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
      - {{ include "rocketmq@0.8.0.nameServerList" . | quote }}
    {{- if .Values.proxy.enabled }}
    proxyAddr: {{ printf "%s:8080" (include "rocketmq@0.8.0.proxyHost" .) | quote }}
    proxyAddrs:
      - {{ printf "%s:8080" (include "rocketmq@0.8.0.proxyHost" .) | quote }}
    {{- end }}
    dataPath: /data
    isVIPChannel: "false"
    loginRequired: true
    authMode: file
    useTLS: {{ not (empty .Values.tls.secretName) }}
{{- end }}
{{- if .Values.console.enabled }}
{{- $name := printf "%s-console" (include "rocketmq@0.8.0.fullName" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "console" "name" $name) $) | nindent 2 }}
data:
  application.yml: |
    {{- include "rocketmq@0.8.0.consoleConfiguration" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "console" "name" $name) $) | nindent 2 }}
spec:
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
    midships/component: console
  ports:
    - name: http
      port: 8082
      targetPort: 8082
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "console" "name" $name) $) | nindent 2 }}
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
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
      midships/component: console
  template:
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.podLabels" . | nindent 8 }}
        midships/component: console
        {{- with .Values.console.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        midships/configuration: {{ include "rocketmq@0.8.0.consoleConfiguration" . | sha256sum }}
        {{- with .Values.console.pod.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "rocketmq@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.console.pod) $) }}
      {{- include "rocketmq@0.8.0.topologySpread" (merge (dict "constraints" $.Values.console.pod.topologySpread
              "isStateless" true "peers" (list "midships/component: console") "spreadLabel" "midships/component: console") $) }}
      {{- $security := dict "root" $ "overrides" $.Values.console.pod "user" 3000 "group" 3000 "hasVolumes" true }}
      {{- include "rocketmq@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "rocketmq@0.8.0.podSecurityContext" $security | nindent 8 }}
      {{- include "rocketmq@0.8.0.affinity" (merge (dict "peers" "midships/component: console" "pod" $.Values.console.pod) $) }}
      terminationGracePeriodSeconds: {{ default 30 (int .Values.console.pod.terminationGracePeriodSeconds) }}
      {{- if $.Values.console.pod.initContainers }}
      initContainers:
      {{- end }}
        {{- range $.Values.console.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: console
          image: {{ include "rocketmq@0.8.0.image" (dict "root" . "image" .Values.console.image) | quote }}
          imagePullPolicy: {{ .Values.console.image.pullPolicy }}
          env:
            - name: SPRING_CONFIG_ADDITIONAL_LOCATION
              value: /config/console/
            - name: JAVA_OPTS
              value: >-
                -Xms{{ include "rocketmq@0.8.0.heap.console" . }}m -Xmx{{ include "rocketmq@0.8.0.heap.console" . }}m
                -XX:MaxDirectMemorySize={{ include "rocketmq@0.8.0.directMemory.console" . }}m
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
            {{- include "rocketmq@0.8.0.resources" .Values.console.resources | nindent 12 }}
          securityContext:
            {{- include "rocketmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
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
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: data
          emptyDir:
            sizeLimit: 2Gi
        - name: users
          secret:
            secretName: {{ .Values.console.usersSecretName | quote }}
            defaultMode: {{ $security.secretMode }}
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
            defaultMode: {{ $security.secretMode }}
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
            defaultMode: {{ $security.secretMode }}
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
