{{- include "midships-console.prepare" . -}}
{{/* The server: its configuration, an account that may do nothing, a Service, a PodDisruptionBudget and a Deployment. */}}
{{- $name := include "midships-console.fullName" . }}
{{- $fleetSecrets := include "midships-console.fleetSecrets" . | trim }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "midships-console.labels" $ | nindent 4 }}
  {{- with include "midships-console.serviceAccountAnnotations" $ | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "midships-console.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  configuration.json: {{ include "midships-console.configuration" . | quote }}
  {{- if .Values.fleet.clusters }}
  fleet.json: {{ include "midships-console.fleet" . | quote }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "midships-console.labels" $ | nindent 4 }}
    midships/component: console
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    midships/cluster: {{ $name }}
    midships/component: console
  ports:
    {{- if .Values.service.tlsSecretName }}
    - name: https
      port: 443
      targetPort: http
    {{- else }}
    - name: http
      port: 80
      targetPort: http
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "midships-console.labels" $ | nindent 4 }}
    midships/component: console
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: console
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "midships-console.labels" $ | nindent 4 }}
    midships/component: console
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ int .Values.console.replicas }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: console
  template:
    metadata:
      labels:
        {{- include "midships-console.podLabels" . | nindent 8 }}
        midships/component: console
        {{- with .Values.console.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # The server reads its configuration when it starts.
        midships/configuration: {{ include "midships-console.configuration" . | sha256sum }}
        {{- if .Values.fleet.clusters }}
        midships/fleet: {{ include "midships-console.fleet" . | sha256sum | quote }}
        {{- end }}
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
      serviceAccountName: {{ include "midships-console.fullName" $ }}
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
      {{- $zoned := false }}
      {{- if or $zoned $.Values.console.pod.topologySpread }}
      topologySpreadConstraints:
        {{- range $.Values.console.pod.topologySpread }}
        {{- if not (and $zoned (eq .topologyKey "topology.kubernetes.io/zone")) }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "midships-console.fullName" $ }}
              midships/component: console
        {{- end }}
        {{- end }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "midships-console.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.console.pod.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "fsGroup" (65532) "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "midships-console.override" (list $podSecurity $.Values.podSecurityContext $.Values.console.pod.securityContext) }}
      {{- /* Without an fsGroup, mounted Secrets belong to root. OpenShift assigns one. */}}
      {{- $secretMode := ternary "0440" "0444" (or $.midships.openShift (hasKey $podSecurity "fsGroup")) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 65532 }}
        runAsGroup: {{ 65532 }}
        fsGroup: {{ 65532 }}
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
                  midships/cluster: {{ include "midships-console.fullName" $ }}
                  midships/component: console

          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "midships-console.fullName" $ }}
                    midships/component: console

          {{- end }}
      {{- end }}
      # Requests that run come to their end first.
      terminationGracePeriodSeconds: 30
      {{- if and $.Values.console.pod.initContainers (not (false)) }}
      initContainers:
      {{- end }}
        {{- range $.Values.console.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: console
          image: {{ include "midships-console.image" (dict "root" . "image" .Values.console.image) | quote }}
          imagePullPolicy: {{ .Values.console.image.pullPolicy }}
          args: [serve, --configuration, /etc/midships/configuration.json{{ if .Values.fleet.clusters }}, --fleet, /etc/midships/fleet.json{{ end }}{{ if .Values.console.policies }}, --policies, /etc/midships-policies{{ end }}{{ if .Values.console.offerings }}, --offerings, /etc/midships-offerings{{ end }}{{ if .Values.service.tlsSecretName }}, --tls, /etc/midships-tls{{ end }}]
          ports:
            - name: http
              containerPort: 8080
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              {{- if .Values.service.tlsSecretName }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
              {{- if .Values.service.tlsSecretName }}
              scheme: HTTPS
              {{- end }}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            {{- include "midships-console.resources" .Values.console.resources | nindent 12 }}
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
            - name: configuration
              mountPath: /etc/midships
              readOnly: true
            - name: cluster
              mountPath: /etc/midships-cluster
              readOnly: true
            {{- with .Values.console.prometheus }}
            {{- if and .url .tokenSecretName }}
            - name: prometheus-token
              mountPath: /etc/midships-prometheus-token
              readOnly: true
            {{- end }}
            {{- if and .url .caSecretName }}
            - name: prometheus-ca
              mountPath: /etc/midships-prometheus-ca
              readOnly: true
            {{- end }}
            {{- end }}
            {{- if $fleetSecrets }}
            - name: fleet
              mountPath: /etc/midships-fleet
              readOnly: true
            {{- end }}
            {{- if .Values.console.policies }}
            - name: policies
              mountPath: /etc/midships-policies
              readOnly: true
            {{- end }}
            {{- if .Values.console.offerings }}
            - name: offerings
              mountPath: /etc/midships-offerings
              readOnly: true
            {{- end }}
            {{- if .Values.service.tlsSecretName }}
            - name: tls
              mountPath: /etc/midships-tls
              readOnly: true
            {{- end }}
        {{- range $.Values.console.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: configuration
          configMap:
            name: {{ $name }}
        # Whom to believe to be the API server. Kubernetes keeps this ConfigMap in every namespace.
        - name: cluster
          configMap:
            name: kube-root-ca.crt
        {{- with .Values.console.prometheus }}
        {{- if and .url .tokenSecretName }}
        - name: prometheus-token
          secret:
            secretName: {{ .tokenSecretName | quote }}
            items:
              - key: token
                path: token
        {{- end }}
        {{- if and .url .caSecretName }}
        - name: prometheus-ca
          secret:
            secretName: {{ .caSecretName | quote }}
            items:
              - key: ca.crt
                path: ca.crt
        {{- end }}
        {{- end }}
        {{- with $fleetSecrets }}
        - name: fleet
          projected:
            sources:
              {{- . | nindent 14 }}
        {{- end }}
        {{- with .Values.console.policies }}
        - name: policies
          configMap:
            name: {{ . | quote }}
        {{- end }}
        {{- with .Values.console.offerings }}
        - name: offerings
          configMap:
            name: {{ . | quote }}
        {{- end }}
        {{- with .Values.service.tlsSecretName }}
        - name: tls
          secret:
            secretName: {{ . | quote }}
        {{- end }}
