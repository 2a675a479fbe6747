{{/* The client Service, the headless Service that names the nodes, and the optional external Service. */}}
<% from "shared/macros" import balanced_by, source_ranges, metadata %>
<# Ends inside the loop over the ports. #>
<% macro each_port(ports) %>
  selector:
    {{- include "rabbitmq.serverSelector" . | nindent 4 }}
  ports:
    {{- range $portName, $port := << ports >> }}
    - name: {{ $portName }}
      port: {{ $port }}
<# By name, so that a new port reaches only the pods that have restarted with it. #>
      targetPort: {{ has $portName (list "epmd" "distribution") | ternary $port $portName }}
      appProtocol: {{ get (dict "management" "http" "management-tls" "https") $portName | default "tcp" }}
<%- endmacro %>
{{- $name := include "rabbitmq.fullName" . }}
{{- $clientPorts := include "rabbitmq.clientPorts" . | fromYaml }}
apiVersion: v1
kind: Service
<< metadata("{{ $name }}", "server") >>
spec:
<< each_port("$clientPorts") >>
    {{- end }}
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}-nodes", "server") >>
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
<< each_port('dict "epmd" 4369 "distribution" 25672 "management" ' ~ managementPort ~ ' "agent" ' ~ agentPort) >>
    {{- end }}
{{- if ne .Values.outside.type "ClusterIP" }}
{{- $nodePorts := dict }}
---
apiVersion: v1
kind: Service
<< metadata("{{ $name }}-outside", "server", passed="merge (dict) $.Values.outside.annotations $.Values.commonAnnotations") >>
spec:
  type: {{ .Values.outside.type }}
  {{- if eq .Values.outside.type "NodePort" }}
  {{- $nodePorts = dict "amqp" .Values.outside.nodePort "amqps" .Values.outside.tlsNodePort }}
  {{- else }}
<< balanced_by("outside") >>
<< source_ranges("outside") >>
  {{- end }}
<< each_port('include "rabbitmq.messagingPorts" . | fromYaml') >>
      {{- with get $nodePorts $portName }}
      nodePort: {{ int . }}
      {{- end }}
    {{- end }}
{{- end }}
