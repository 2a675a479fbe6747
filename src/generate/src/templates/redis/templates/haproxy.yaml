{{/* HAProxy: its configuration, a Service, a PodDisruptionBudget and a Deployment. */}}
<% from "shared/macros" import affinity, balanced_by, source_ranges, container_security, metadata, pod_start %>
<% from "shared/pods" import disruption_budget, init_containers, probe_timing, sidecars %>
<% from "shared/pod-program" import program, program_volume %>
<% from "macros" import passwords, run_program %>
<# A way through: those who come in at a port are passed on to the servers whose answer has a text in it. #>
<% macro way(name, bound, target, text, otherwise, secure) %>
frontend << name >>
  bind :<< bound >>
<% if isSentinel and not otherwise %>
  # Two that take themselves for the master are one too many: until that is settled, nobody is let in.
  tcp-request connection reject if { nbsrv(<< name >>) gt 1 }
<% endif %>
  {{- if not (regexMatch `^2\.[0-6]([^0-9]|$)` (toString .Values.haproxy.image.tag)) }}
  # Without a filter on the client's data, HAProxy never closes a connection whose server is marked down while it still connects.
  # The limit is too high to apply.
  .if version_atleast(2.7)
  filter bwlim-in unlimited default-limit 2g default-period 1s
  tcp-request content set-bandwidth-limit unlimited
  .endif
  {{- end }}
<% if otherwise %>
  use_backend << otherwise >> if { nbsrv(<< name >>) eq 0 }{{ if include "<< chart >>.siteRole" . }} { nbsrv(<< otherwise >>) gt 0 }{{ end }}
<% endif %>
  {{- if include "<< chart >>.siteRole" . }}
  # A standby has no master, but serves reads and must respond to the other site during a switchover.
  use_backend standby<< "-tls" if secure else "" >> if { nbsrv(<< name >>) eq 0 }
  {{- end }}
  default_backend << name >>
<< backend(name, target, "INFO\\ replication", text, "leastconn" if otherwise else "first", secure) >>
<%- if not otherwise %>

{{- if include "<< chart >>.siteRole" . }}
<< backend("standby-tls" if secure else "standby", target, "CONFIG\\ GET\\ replica-announce-ip", "127.0.0.1", "first", secure) >>
{{- end }}
<%- endif %>
<%- endmacro %>
<# The servers whose response to a command contains a text. #>
<% macro backend(name, target, command, text, balance, secure) %>
backend << name >>
  balance << balance >>
  option tcp-check
  tcp-check connect<< " ssl" if secure else "" >>
  {{- if include "<< chart >>.passwordSecret" . }}
  # AUTH with the password, and with the previous one while there is one.
  tcp-check send-binary-lf %[str(login),map(/run/haproxy/login)]
  tcp-check expect string +OK
  {{- end }}
  tcp-check send << command >>\r\nQUIT\r\n
  tcp-check expect string << text >>
<% set checked = "check" ~ (" ca-file /config/tls/" ~ tls.authorities ~ " verify required" if secure else "") %>
<% if isSentinel %>
  {{- range $server := until (add (int .Values.servers.replicas) 1 | int) }}
  server server-{{ $server }} {{ include "<< chart >>.fullName" $ }}-server-{{ $server }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}:<< target >> << checked >>
  {{- end }}
<%- else %>
  server server {{ include "<< chart >>.fullName" . }}.{{ .Release.Namespace }}.svc:<< target >> << checked >>
<%- endif %>
<%- endmacro %>
<# A port of the Service: its name, number, whether it is for TLS, and the field of its node port. #>
<% macro port_of(name, number, field) %>
    - name: << name >>
      port: << number >>
      targetPort: << number >>
      {{- if and (eq $.Values.haproxy.service.type "NodePort") $.Values.haproxy.service.<< field >> }}
      nodePort: {{ int $.Values.haproxy.service.<< field >> }}
      {{- end }}
<%- endmacro %>
{{/* What HAProxy reads at start. */}}
{{- define "<< chart >>.haproxyConfiguration" }}
global
  maxconn {{ int .Values.haproxy.maxConnections }}
  # From the moment at which it is told to stop.
  hard-stop-after << haproxyLast >>s
  {{- if include "<< chart >>.passwordSecret" . }}
  # For the pod program, which tells it of a new password.
  stats socket ipv4@127.0.0.1:<< haproxyControlPort >> level admin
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
<% set server = "default-server inter 1s fastinter 300ms downinter 500ms fall 2 rise 1 on-marked-down shutdown-sessions" %>
<% if isSentinel %>
  << server >> resolvers cluster init-addr last,libc,none
# Servers are known by the addresses of Services of their own, which stay. Who comes from a name that did not exist asks again.
resolvers cluster
  parse-resolv-conf
<% else %>
  # The server is known by the address of its Service, which stays.
  << server >>
<% endif %>
{{- if not .Values.tls.enforced }}
<< way("master", port, port, "role:master", "", false) >>
<% if isSentinel %>
<< way("replicas", readPort, port, "master_link_status:up", "master", false) >>
<% endif %>
{{- end }}
{{- if .Values.tls.secretName }}
<< way("master-tls", tlsPort, tlsPort, "role:master", "", true) >>
<% if isSentinel %>
<< way("replicas-tls", readTlsPort, tlsPort, "master_link_status:up", "master-tls", true) >>
<% endif %>
{{- end }}
{{- end }}
{{- if .Values.haproxy.enabled }}
{{- $full := include "<< chart >>.fullName" . }}
{{- $name := printf "%s-haproxy" $full }}
apiVersion: v1
kind: ConfigMap
<< metadata("{{ $name }}", "haproxy") >>
data:
  haproxy.cfg: |
    {{- include "<< chart >>.haproxyConfiguration" . | trim | nindent 4 }}
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "haproxy", passed="merge (dict) $.Values.haproxy.service.annotations $.Values.commonAnnotations") >>
spec:
  type: {{ .Values.haproxy.service.type }}
  {{- if eq .Values.haproxy.service.type "LoadBalancer" }}
<< balanced_by("haproxy.service") >>
<< source_ranges("haproxy.service") >>
  {{- end }}
  selector:
    midships/cluster: {{ $full }}
    midships/component: haproxy
  ports:
    {{- if not .Values.tls.enforced }}
<< port_of("redis", port, "nodePort") >>
<% if isSentinel %>
<< port_of("read", readPort, "readNodePort") >>
<% endif %>
    {{- end }}
    {{- if .Values.tls.secretName }}
<< port_of("tls", tlsPort, "tlsNodePort") >>
<% if isSentinel %>
<< port_of("read-tls", readTlsPort, "readTlsNodePort") >>
<% endif %>
    {{- end }}
<< disruption_budget("{{ $name }}", "haproxy", "sub $.Values.haproxy.replicas 1") >>
---
apiVersion: apps/v1
kind: Deployment
<< metadata("{{ $name }}", "haproxy") >>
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
        {{- include "<< chart >>.podLabels" . | nindent 8 }}
        midships/component: haproxy
        {{- with .Values.haproxy.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # What HAProxy reads only when it starts: a change of it is a change of the pod.
        midships/configuration: {{ list (include "<< chart >>.haproxyConfiguration" .) (omit .Values.authentication "users" "usersSecretName") | toJson | sha256sum }}
        {{- with .Values.haproxy.pod.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
<< pod_start("haproxy", "haproxy", haproxyUser, haproxyUser) >>
<< affinity("haproxy", ["midships/component: haproxy"]) >>
      terminationGracePeriodSeconds: << haproxyStop >>
      initContainers:
<< program("haproxy.resources") >>
<< init_containers("haproxy", own=true) >>
      containers:
        - name: haproxy
          image: {{ include "<< chart >>.image" (dict "root" . "image" .Values.haproxy.image) | quote }}
          imagePullPolicy: {{ .Values.haproxy.image.pullPolicy }}
<< run_program("haproxy") >>
          lifecycle:
            preStop:
              exec:
                # Until no node sends anybody here any more.
                command: ["sleep", "10"]
          ports:
            {{- if not .Values.tls.enforced }}
            - name: redis
              containerPort: << port >>
<% if isSentinel %>
            - name: read
              containerPort: << readPort >>
<% endif %>
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: tls
              containerPort: << tlsPort >>
<% if isSentinel %>
            - name: read-tls
              containerPort: << readTlsPort >>
<% endif %>
            {{- end }}
          readinessProbe:
            tcpSocket:
              port: {{ ternary "tls" "redis" .Values.tls.enforced }}
<< probe_timing("haproxy", "readinessProbe", 5) >>
          livenessProbe:
            tcpSocket:
              port: {{ ternary "tls" "redis" .Values.tls.enforced }}
<< probe_timing("haproxy", "livenessProbe", 10, none, 6) >>
          resources:
            {{- include "<< chart >>.resources" .Values.haproxy.resources | nindent 12 }}
<< container_security(10) >>
          volumeMounts:
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: configuration
              mountPath: /config/haproxy
              readOnly: true
            {{- if include "<< chart >>.passwordSecret" . }}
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
<< sidecars("haproxy") >>
      volumes:
<< program_volume() >>
        - name: configuration
          configMap:
            name: {{ $name }}
<< passwords() >>
        {{- if include "<< chart >>.passwordSecret" . }}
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
              - key: << tls.authorities >>
                path: << tls.authorities >>
        {{- end }}
{{- end }}
