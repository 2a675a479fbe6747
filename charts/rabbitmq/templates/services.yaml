{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The client Service, the headless Service that names the nodes, and the optional external Service. */}}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- $clientPorts := include "rabbitmq@0.8.0.clientPorts" . | fromYaml }}
apiVersion: v1
kind: Service
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "server" "name" $name) $) | nindent 2 }}
spec:
  selector:
    {{- include "rabbitmq@0.8.0.serverSelector" . | nindent 4 }}
  ports:
    {{- range $portName, $port := $clientPorts }}
    - name: {{ $portName }}
      port: {{ $port }}
      targetPort: {{ has $portName (list "epmd" "distribution") | ternary $port $portName }}
      appProtocol: {{ get (dict "management" "http" "management-tls" "https") $portName | default "tcp" }}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "server" "name" (print $name "-nodes")) $) | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "rabbitmq@0.8.0.serverSelector" . | nindent 4 }}
  ports:
    {{- range $portName, $port := dict "epmd" 4369 "distribution" 25672 "management" 15672 "agent" 15680 }}
    - name: {{ $portName }}
      port: {{ $port }}
      targetPort: {{ has $portName (list "epmd" "distribution") | ternary $port $portName }}
      appProtocol: {{ get (dict "management" "http" "management-tls" "https") $portName | default "tcp" }}
    {{- end }}
{{- if ne .Values.outside.type "ClusterIP" }}
{{- $nodePorts := dict }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "server" "name" (print $name "-outside")
          "userAnnotations" (merge (dict) $.Values.outside.annotations $.Values.commonAnnotations)) $) | nindent 2 }}
spec:
  type: {{ .Values.outside.type }}
  {{- if eq .Values.outside.type "NodePort" }}
  {{- $nodePorts = dict "amqp" .Values.outside.nodePort "amqps" .Values.outside.tlsNodePort }}
  {{- else }}
  {{- with $.Values.outside.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $.Values.outside.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- if $.Values.outside.omitNodePorts }}
  allocateLoadBalancerNodePorts: false
  {{- end }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "rabbitmq@0.8.0.serverSelector" . | nindent 4 }}
  ports:
    {{- range $portName, $port := include "rabbitmq@0.8.0.messagingPorts" . | fromYaml }}
    - name: {{ $portName }}
      port: {{ $port }}
      targetPort: {{ has $portName (list "epmd" "distribution") | ternary $port $portName }}
      appProtocol: {{ get (dict "management" "http" "management-tls" "https") $portName | default "tcp" }}
      {{- with get $nodePorts $portName }}
      nodePort: {{ int . }}
      {{- end }}
    {{- end }}
{{- end }}
