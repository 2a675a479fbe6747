{{/* The console: its configuration, a Service and a Deployment. */}}
<% from "shared/macros" import affinity, container_security, metadata, pod_start, tls_keys %>
<% from "shared/pods" import env_from, init_containers, probe_timing, sidecars %>
{{/* What the console reads at start, over what is in its image. */}}
{{- define "rocketmq.consoleConfiguration" }}
server:
  port: << console.port >>
<# Builds after 2.1.0 show all, the memory of the process with keys and passwords in it among it. #>
management:
  endpoints:
    web:
      exposure:
        include: health
  endpoint:
    health:
      probes:
        enabled: true
<# Files are read as settings, named by their paths. #>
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
    proxyAddr: {{ printf "%s:<< proxyRemotingPort >>" (include "rocketmq.proxyHost" .) | quote }}
    proxyAddrs:
      - {{ printf "%s:<< proxyRemotingPort >>" (include "rocketmq.proxyHost" .) | quote }}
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
<< metadata("{{ $name }}", "console") >>
data:
  application.yml: |
    {{- include "rocketmq.consoleConfiguration" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "console") >>
spec:
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
    midships/component: console
  ports:
    - name: http
      port: << console.port >>
      targetPort: << console.port >>
---
apiVersion: apps/v1
kind: Deployment
<< metadata("{{ $name }}", "console") >>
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
<< pod_start("console", "console", 3000, 3000) >>
<< affinity("console", ["midships/component: console"]) >>
      terminationGracePeriodSeconds: {{ default 30 (int .Values.console.pod.terminationGracePeriodSeconds) }}
<< init_containers("console") >>
      containers:
        - name: console
          image: {{ include "rocketmq.image" (dict "root" . "image" .Values.console.image) | quote }}
          imagePullPolicy: {{ .Values.console.image.pullPolicy }}
          env:
            - name: SPRING_CONFIG_ADDITIONAL_LOCATION
              value: /config/console/
            <# The image's own command passes these on. #>
            - name: JAVA_OPTS
              value: >-
                -Xms{{ include "rocketmq.heap.console" . }}m -Xmx{{ include "rocketmq.heap.console" . }}m
                -XX:MaxDirectMemorySize={{ include "rocketmq.directMemory.console" . }}m
                -XX:+ExitOnOutOfMemoryError -XX:+PerfDisableSharedMem
                -Duser.home=/data -Djava.io.tmpdir=/tmp -Dsun.net.inetaddr.ttl=10
                {{- if .Values.tls.secretName }}
                -Dtls.test.mode.enable=false -Dtls.client.authServer=true -Dtls.client.trustCertPath=/config/tls/<< tls.authorities >>
                {{- end }}
            {{- with .Values.console.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
<< env_from("console") >>
          ports:
            - name: http
              containerPort: << console.port >>
          <# The official 2.1.0 image requires a login for every actuator path. #>
          startupProbe:
            tcpSocket:
              port: << console.port >>
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: {{ div (add (int .Values.console.pod.startupSeconds) 4) 5 }}
          readinessProbe:
            tcpSocket:
              port: << console.port >>
<< probe_timing("console", "readinessProbe", 10, 5) >>
          livenessProbe:
            tcpSocket:
              port: << console.port >>
<< probe_timing("console", "livenessProbe", 10, 10, 6) >>
          resources:
            {{- include "rocketmq.resources" .Values.console.resources | nindent 12 }}
<< container_security(10) >>
          volumeMounts:
            - name: data
              mountPath: /data
            - name: users
              mountPath: /data/<< console.users >>
              subPath: << console.users >>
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
<< sidecars("console") >>
      volumes:
        - name: data
          emptyDir:
            sizeLimit: 2Gi
        - name: users
          secret:
            secretName: {{ .Values.console.usersSecretName | quote }}
            defaultMode: {{ $security.secretMode }}
            items:
              - key: << console.users >>
                path: << console.users >>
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
              - key: << accessKey >>
                path: rocketmq/config/accessKey
              - key: << secretKey >>
                path: rocketmq/config/secretKey
        {{- end }}
        {{- with .Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $security.secretMode }}
<< tls_keys(12, false) >>
        {{- end }}
        {{- with .Values.console.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
