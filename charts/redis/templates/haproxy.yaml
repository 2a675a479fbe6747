{{- include "redis@0.8.0.prepare" . -}}
{{/* HAProxy: its configuration, a Service, a PodDisruptionBudget and a Deployment. */}}
{{/* What HAProxy reads at start. */}}
{{- define "redis@0.8.0.haproxyConfiguration" }}
global
  maxconn {{ int .Values.haproxy.maxConnections }}
  # From the moment at which it is told to stop.
  hard-stop-after 20s
  {{- if include "redis@0.8.0.passwordSecret" . }}
  # For the pod program, which tells it of a new password.
  stats socket ipv4@127.0.0.1:9999 level admin
  {{- end }}
defaults
  mode tcp
  timeout check 2s
  timeout connect 3s
  # Servers say how long a connection may be idle; one whose other end is gone is found by keepalives.
  timeout client 24d
  timeout server 24d
  option clitcpka
  option srvtcpka
  option redispatch
  # The server is known by the address of its Service, which stays.
  default-server inter 1s fastinter 300ms downinter 500ms fall 2 rise 1 on-marked-down shutdown-sessions
{{- if not .Values.tls.enforced }}
frontend master
  bind :6379
  {{- if not (regexMatch `^2\.[0-6]([^0-9]|$)` (toString .Values.haproxy.image.tag)) }}
  # Without a filter on the client's data, HAProxy never closes a connection whose server is marked down while it still connects.
  # The limit is too high to apply.
  .if version_atleast(2.7)
  filter bwlim-in unlimited default-limit 2g default-period 1s
  tcp-request content set-bandwidth-limit unlimited
  .endif
  {{- end }}
  {{- if include "redis@0.8.0.siteRole" . }}
  # A standby has no master, but serves reads and must respond to the other site during a switchover.
  use_backend standby if { nbsrv(master) eq 0 }
  {{- end }}
  default_backend master
backend master
  balance first
  option tcp-check
  tcp-check connect
  {{- if include "redis@0.8.0.passwordSecret" . }}
  # AUTH with the password, and with the previous one while there is one.
  tcp-check send-binary-lf %[str(login),map(/run/haproxy/login)]
  tcp-check expect string +OK
  {{- end }}
  tcp-check send INFO\ replication\r\nQUIT\r\n
  tcp-check expect string role:master
  server server {{ include "redis@0.8.0.fullName" . }}.{{ .Release.Namespace }}.svc:6379 check
{{- if include "redis@0.8.0.siteRole" . }}
backend standby
  balance first
  option tcp-check
  tcp-check connect
  {{- if include "redis@0.8.0.passwordSecret" . }}
  # AUTH with the password, and with the previous one while there is one.
  tcp-check send-binary-lf %[str(login),map(/run/haproxy/login)]
  tcp-check expect string +OK
  {{- end }}
  tcp-check send CONFIG\ GET\ replica-announce-ip\r\nQUIT\r\n
  tcp-check expect string 127.0.0.1
  server server {{ include "redis@0.8.0.fullName" . }}.{{ .Release.Namespace }}.svc:6379 check
{{- end }}
{{- end }}
{{- if .Values.tls.secretName }}
frontend master-tls
  bind :6380
  {{- if not (regexMatch `^2\.[0-6]([^0-9]|$)` (toString .Values.haproxy.image.tag)) }}
  # Without a filter on the client's data, HAProxy never closes a connection whose server is marked down while it still connects.
  # The limit is too high to apply.
  .if version_atleast(2.7)
  filter bwlim-in unlimited default-limit 2g default-period 1s
  tcp-request content set-bandwidth-limit unlimited
  .endif
  {{- end }}
  {{- if include "redis@0.8.0.siteRole" . }}
  # A standby has no master, but serves reads and must respond to the other site during a switchover.
  use_backend standby-tls if { nbsrv(master-tls) eq 0 }
  {{- end }}
  default_backend master-tls
backend master-tls
  balance first
  option tcp-check
  tcp-check connect ssl
  {{- if include "redis@0.8.0.passwordSecret" . }}
  # AUTH with the password, and with the previous one while there is one.
  tcp-check send-binary-lf %[str(login),map(/run/haproxy/login)]
  tcp-check expect string +OK
  {{- end }}
  tcp-check send INFO\ replication\r\nQUIT\r\n
  tcp-check expect string role:master
  server server {{ include "redis@0.8.0.fullName" . }}.{{ .Release.Namespace }}.svc:6380 check ca-file /config/tls/ca.crt verify required
{{- if include "redis@0.8.0.siteRole" . }}
backend standby-tls
  balance first
  option tcp-check
  tcp-check connect ssl
  {{- if include "redis@0.8.0.passwordSecret" . }}
  # AUTH with the password, and with the previous one while there is one.
  tcp-check send-binary-lf %[str(login),map(/run/haproxy/login)]
  tcp-check expect string +OK
  {{- end }}
  tcp-check send CONFIG\ GET\ replica-announce-ip\r\nQUIT\r\n
  tcp-check expect string 127.0.0.1
  server server {{ include "redis@0.8.0.fullName" . }}.{{ .Release.Namespace }}.svc:6380 check ca-file /config/tls/ca.crt verify required
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.haproxy.enabled }}
{{- $full := include "redis@0.8.0.fullName" . }}
{{- $name := printf "%s-haproxy" $full }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "haproxy" "name" $name) $) | nindent 2 }}
data:
  haproxy.cfg: |
    {{- include "redis@0.8.0.haproxyConfiguration" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "haproxy" "name" $name
          "userAnnotations" (merge (dict) $.Values.haproxy.service.annotations $.Values.commonAnnotations)) $) | nindent 2 }}
spec:
  type: {{ .Values.haproxy.service.type }}
  {{- if eq .Values.haproxy.service.type "LoadBalancer" }}
  {{- with $.Values.haproxy.service.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $.Values.haproxy.service.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- if $.Values.haproxy.service.omitNodePorts }}
  allocateLoadBalancerNodePorts: false
  {{- end }}
  {{- end }}
  {{- end }}
  selector:
    midships/cluster: {{ $full }}
    midships/component: haproxy
  ports:
    {{- if not .Values.tls.enforced }}
    - name: redis
      port: 6379
      targetPort: 6379
      {{- if and (eq $.Values.haproxy.service.type "NodePort") $.Values.haproxy.service.nodePort }}
      nodePort: {{ int $.Values.haproxy.service.nodePort }}
      {{- end }}
    {{- end }}
    {{- if .Values.tls.secretName }}
    - name: tls
      port: 6380
      targetPort: 6380
      {{- if and (eq $.Values.haproxy.service.type "NodePort") $.Values.haproxy.service.tlsNodePort }}
      nodePort: {{ int $.Values.haproxy.service.tlsNodePort }}
      {{- end }}
    {{- end }}
{{- include "redis@0.8.0.disruptionBudget" (merge (dict "component" "haproxy" "name" $name "spare" (sub $.Values.haproxy.replicas 1)) $) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "haproxy" "name" $name) $) | nindent 2 }}
spec:
  replicas: {{ ternary 0 (int .Values.haproxy.replicas) $.Values.stopped }}
  # One goes when another one has come.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      midships/cluster: {{ $full }}
      midships/component: haproxy
  template:
    metadata:
      labels:
        {{- include "redis@0.8.0.podLabels" . | nindent 8 }}
        midships/component: haproxy
        {{- with .Values.haproxy.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What HAProxy reads only when it starts: a change of it is a change of the pod.
        midships/configuration: {{ list (include "redis@0.8.0.haproxyConfiguration" .) (omit .Values.authentication "users" "usersSecretName") | toJson | sha256sum }}
        {{- with .Values.haproxy.pod.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "redis@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.haproxy.pod) $) }}
      {{- include "redis@0.8.0.topologySpread" (merge (dict "constraints" $.Values.haproxy.pod.topologySpread "peers" (list "midships/component: haproxy")) $) }}
      {{- $security := dict "root" $ "overrides" $.Values.haproxy.pod "user" 99 "group" 99 "hasVolumes" true }}
      {{- include "redis@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "redis@0.8.0.podSecurityContext" $security | nindent 8 }}
      {{- include "redis@0.8.0.affinity" (merge (dict "peers" "midships/component: haproxy" "pod" $.Values.haproxy.pod) $) }}
      terminationGracePeriodSeconds: 40
      initContainers:
        {{- include "redis@0.8.0.programContainer" (merge (dict "resources" $.Values.haproxy.resources "security" $security) $) | nindent 8 }}
        {{- range $.Values.haproxy.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: haproxy
          image: {{ include "redis@0.8.0.image" (dict "root" . "image" .Values.haproxy.image) | quote }}
          imagePullPolicy: {{ .Values.haproxy.image.pullPolicy }}
          command: ["/scripts/midships-pod", "run", "haproxy"]
          env:
            - name: MIDSHIPS_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_ROLE
              value: haproxy
            # As rendered, so that a pod notices when it was copied to another namespace.
            - name: MIDSHIPS_NAMESPACE
              value: {{ $.Release.Namespace | quote }}
          lifecycle:
            preStop:
              exec:
                # Until no node sends anybody here any more.
                command: ["sleep", "10"]
          ports:
            {{- if not .Values.tls.enforced }}
            - name: redis
              containerPort: 6379
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: tls
              containerPort: 6380
            {{- end }}
          readinessProbe:
            tcpSocket:
              port: {{ ternary "tls" "redis" .Values.tls.enforced }}
            {{- with $.Values.haproxy.pod.readinessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 5) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 5
            {{- end }}
          livenessProbe:
            tcpSocket:
              port: {{ ternary "tls" "redis" .Values.tls.enforced }}
            {{- with $.Values.haproxy.pod.livenessProbe }}
            {{- merge (dict) . (dict "periodSeconds" 10 "failureThreshold" 6) | toYaml | nindent 12 }}
            {{- else }}
            periodSeconds: 10
            failureThreshold: 6
            {{- end }}
          resources:
            {{- include "redis@0.8.0.resources" .Values.haproxy.resources | nindent 12 }}
          securityContext:
            {{- include "redis@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: configuration
              mountPath: /config/haproxy
              readOnly: true
            {{- if include "redis@0.8.0.passwordSecret" . }}
            - name: password
              mountPath: /config/password
              readOnly: true
            - name: run
              mountPath: /run/haproxy
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: certificates
              mountPath: /config/tls
              readOnly: true
            {{- end }}
        {{- range $.Values.haproxy.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: scripts
          emptyDir:
            sizeLimit: 128Mi
        - name: configuration
          configMap:
            name: {{ $name }}
        {{- include "redis@0.8.0.passwordVolume" (merge (dict "security" $security) $) }}
        {{- if include "redis@0.8.0.passwordSecret" . }}
        # In memory: the password stands there too.
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        {{- end }}
        {{- with .Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            defaultMode: {{ $security.secretMode }}
            items:
              - key: ca.crt
                path: ca.crt
        {{- end }}
{{- end }}
