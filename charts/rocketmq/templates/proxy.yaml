{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* The proxies: their configuration, a Service, a PodDisruptionBudget and a Deployment. */}}
{{/* What a proxy reads at start. */}}
{{- define "rocketmq@0.8.0.proxyConfiguration" }}
{{- $cluster := include "rocketmq@0.8.0.clusterName" . }}
{{- $own := dict "rocketMQClusterName" $cluster "heartbeatSyncerTopicClusterName" $cluster
    "proxyClusterName" (printf "%s-proxy" (include "rocketmq@0.8.0.fullName" .)) "proxyMode" "CLUSTER"
    "namesrvAddr" (include "rocketmq@0.8.0.nameServerList" .) "grpcServerPort" 8081 "grpcShutdownTimeSeconds" 30
    "useEndpointPortFromRequest" true "remotingListenPort" 8080
    "remotingAccessAddr" (default (include "rocketmq@0.8.0.proxyHost" .) .Values.proxy.remotingHost) }}
{{- if .Values.metrics.enabled }}
{{- $own = merge $own (dict "metricsExporterType" "PROM" "metricsPromExporterHost" "0.0.0.0" "metricsPromExporterPort" 5557) }}
{{- end }}
{{- $defaults := dict "channelExpiredTimeout" 70000 }}
{{- if .Values.tls.secretName }}
{{- $_ := set $defaults "tlsCertWatchIntervalMs" 5000 }}
{{- end }}
{{- if .Values.accessControl.secretName }}
{{- $own = merge $own (dict "enableAclRpcHookForClusterMode" true "authenticationEnabled" .Values.accessControl.enforced
      "authenticationProvider" "org.apache.rocketmq.auth.authentication.provider.DefaultAuthenticationProvider"
      "authenticationMetadataProvider" "org.apache.rocketmq.proxy.auth.ProxyAuthenticationMetadataProvider"
      "authorizationEnabled" .Values.accessControl.enforced
      "authorizationProvider" "org.apache.rocketmq.auth.authorization.provider.DefaultAuthorizationProvider"
      "authorizationMetadataProvider" "org.apache.rocketmq.proxy.auth.ProxyAuthorizationMetadataProvider") }}
{{- end }}
{{- merge $own .Values.proxy.configuration $defaults | toPrettyJson }}
{{- end }}
{{- if .Values.proxy.enabled }}
{{- $name := printf "%s-proxy" (include "rocketmq@0.8.0.fullName" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "proxy" "name" $name) $) | nindent 2 }}
data:
  name-servers: {{ include "rocketmq@0.8.0.nameServerList" . | quote }}
  {{- include "rocketmq@0.8.0.pinFiles" . | nindent 2 }}
  rmq-proxy.json: |
    {{- include "rocketmq@0.8.0.proxyConfiguration" . | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "proxy" "name" $name
          "userAnnotations" (merge (dict) $.Values.proxy.service.annotations $.Values.commonAnnotations)) $) | nindent 2 }}
spec:
  type: {{ .Values.proxy.service.type }}
  {{- if eq .Values.proxy.service.type "LoadBalancer" }}
  {{- with $.Values.proxy.service.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- end }}
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
    midships/component: proxy
  ports:
    - name: grpc
      port: 8081
      targetPort: 8081
      {{- if and (eq .Values.proxy.service.type "NodePort") (gt (int .Values.proxy.service.grpcNodePort) 0) }}
      nodePort: {{ int .Values.proxy.service.grpcNodePort }}
      {{- end }}
    - name: remoting
      port: 8080
      targetPort: 8080
{{- include "rocketmq@0.8.0.disruptionBudget" (merge (dict "component" "proxy" "name" $name "spare" (sub $.Values.proxy.replicas 1)) $) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "proxy" "name" $name) $) | nindent 2 }}
spec:
  replicas: {{ ternary 0 (int .Values.proxy.replicas) $.Values.stopped }}
  # A proxy goes when another one has come.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
      midships/component: proxy
  template:
    metadata:
      labels:
        {{- include "rocketmq@0.8.0.podLabels" . | nindent 8 }}
        midships/component: proxy
        {{- if not (has "*" .Values.networkPolicy.namespaces) }}
        midships/checks-defaults: "true"
        {{- end }}
        {{- if $.Values.metrics.enabled }}
        midships/metrics: {{ include "rocketmq@0.8.0.fullName" $ }}
        {{- end }}
        {{- with .Values.proxy.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # Proxies read their configuration only when they start: a change of it is a change of the pod.
        midships/configuration: {{ include "rocketmq@0.8.0.proxyConfiguration" . | sha256sum }}
        {{- with merge (dict) .Values.proxy.pod.annotations (include "rocketmq@0.8.0.scraped" . | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "rocketmq@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.proxy.pod) $) }}
      {{- include "rocketmq@0.8.0.topologySpread" (merge (dict "constraints" $.Values.proxy.pod.topologySpread "isStateless" true
              "peers" (list "midships/component: proxy") "spreadLabel" "midships/component: proxy") $) }}
      {{- $security := dict "root" $ "overrides" $.Values.proxy.pod "user" 3000 "group" 3000 "hasVolumes" true }}
      {{- include "rocketmq@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "rocketmq@0.8.0.podSecurityContext" $security | nindent 8 }}
      initContainers:
        {{- include "rocketmq@0.8.0.programContainer" (merge (dict "resources" $.Values.proxy.resources "security" $security) $) | nindent 8 }}
        {{- range $.Values.proxy.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      {{- include "rocketmq@0.8.0.affinity" (merge (dict "peers" "midships/component: proxy" "pod" $.Values.proxy.pod) $) }}
      terminationGracePeriodSeconds: {{ default 60 (int .Values.proxy.pod.terminationGracePeriodSeconds) }}
      containers:
        - name: proxy
          image: {{ include "rocketmq@0.8.0.image" (dict "root" . "image" .Values.proxy.image) | quote }}
          imagePullPolicy: {{ .Values.proxy.image.pullPolicy }}
          command: ["/scripts/midships-pod", "run", "proxy"]
          env:
            - name: MIDSHIPS_ROLE
              value: proxy
            # As rendered, so that a pod notices when it was copied to another namespace.
            - name: MIDSHIPS_NAMESPACE
              value: {{ $.Release.Namespace | quote }}
            - name: MIDSHIPS_SERVER_PORT
              value: "8081"
            - name: MIDSHIPS_STATUS_PORT
              value: "{{ sub 8080 1 }}"
            - name: MIDSHIPS_STARTUP_SECONDS
              value: "{{ int $.Values.proxy.pod.startupSeconds }}"
            - name: MIDSHIPS_HEAP_MEGABYTES
              value: {{ include "rocketmq@0.8.0.heap.proxy" $ | quote }}
            - name: MIDSHIPS_DIRECT_MEMORY_MEGABYTES
              value: {{ include "rocketmq@0.8.0.directMemory.proxy" $ | quote }}
            - name: MIDSHIPS_OVERHEAD_MEGABYTES
              value: "160"
            - name: MIDSHIPS_LEAVE_SECONDS
              value: "10"
            - name: MIDSHIPS_CLUSTER
              value: {{ include "rocketmq@0.8.0.clusterName" . | quote }}
            - name: MIDSHIPS_PATIENCE_SECONDS
              value: {{ div (int .Values.proxy.pod.startupSeconds) 2 | quote }}
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- if $.Values.tls.secretName }}
            - name: MIDSHIPS_TLS
              value: {{ ternary "enforcing" "permissive" $.Values.tls.enforced }}
            {{- end }}
            {{- with $.Values.proxy.jvmOptions }}
            - name: MIDSHIPS_JVM_OPTIONS
              value: {{ join " " . | replace "$" "$$" | quote }}
            {{- end }}
            {{- with $.Values.proxy.pod.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.proxy.pod.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: grpc
              containerPort: 8081
            - name: remoting
              containerPort: 8080
            {{- if $.Values.metrics.enabled }}
            - name: metrics
              containerPort: 5557
            {{- end }}
            - name: status
              containerPort: {{ sub 8080 1 }}
          readinessProbe:
            httpGet:
              path: /ready
              port: status
            {{- with $.Values.proxy.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5 "timeoutSeconds" 5) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 1
            timeoutSeconds: 5
            {{- end }}
          livenessProbe:
            httpGet:
              path: /alive
              port: status
            {{- with $.Values.proxy.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "rocketmq@0.8.0.resources" .Values.proxy.resources | nindent 12 }}
          securityContext:
            {{- include "rocketmq@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: home
              mountPath: /var/rocketmq
            - name: temporary
              mountPath: /tmp
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: configuration
              mountPath: /config/proxy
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
            {{- with $.Values.proxy.pod.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- range $.Values.proxy.pod.sidecars }}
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
            name: {{ include "rocketmq@0.8.0.fullName" $ }}-proxy
        {{- with $.Values.accessControl.secretName }}
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $security.secretMode }}
            items:
              - key: accessKey
                path: accessKey
              - key: secretKey
                path: secretKey
              {{- if or (hasPrefix "4." $.Values.brokers.image.tag) (and (hasPrefix "run," (toString $.args)) $.Values.accessControl.users) }}
              - key: plain_acl.yml
                path: plain_acl.yml
              {{- end }}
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
        {{- with $.Values.proxy.pod.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
