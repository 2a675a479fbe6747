{{/* The affinity of a pod with the values $.pod, or anti-affinity to the pods with the label $.peers. */}}
{{- define "midships-console@0.8.0.affinity" }}
      {{- $strict := $.pod.antiAffinity }}
      {{- if $.pod.affinity }}
      affinity:
        {{- toYaml $.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "midships-console@0.8.0.fullName" $ }}
                  {{ $.peers }}

          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "midships-console@0.8.0.fullName" $ }}
                    {{ $.peers }}

          {{- end }}
      {{- end }}
{{- end }}

{{/* The account, network and nodes of a pod with the values $.pod. */}}
{{- define "midships-console@0.8.0.podAccountAndNodes" }}
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ include "midships-console@0.8.0.fullName" $ }}
      automountServiceAccountToken: {{ not (not $.hasToken) }}
      enableServiceLinks: false
      {{- if $.pod.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with $.pod.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}

{{/* The constraints that spread a component over zones, and the user's $.constraints for the pods with $.peers. */}}
{{- define "midships-console@0.8.0.topologySpread" }}
      {{- $isApart := $.isApart }}
      {{- range $.constraints }}
      {{- $isApart = and $isApart (not (and (eq .topologyKey "kubernetes.io/hostname") (eq .whenUnsatisfiable "DoNotSchedule"))) }}
      {{- end }}
      {{- if or $isApart $.constraints }}
      topologySpreadConstraints:
        {{- range $.constraints }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "midships-console@0.8.0.fullName" $ }}
              {{- range $.peers }}
              {{ . }}
              {{- end }}
        {{- end }}
      {{- end }}
{{- end }}
