tls: {secretName: certificates}
accessControl: {secretName: administrator, enforced: true}
proxy: {enabled: true}
