# Lets the off-site node of offsite.yaml in, once, before its StatefulSet: apply the Namespace, the ConfigMap, the claim and the
# policy first, and make the secret `plantao-join` (token, new.crt, new.key, ca.crt) as docs/operations/deploy.md says. Its log
# says the node's number, which the node's certificate needs. Delete Job and secret afterwards.
apiVersion: batch/v1
kind: Job
metadata:
  name: plantao-offsite-join
  namespace: plantao
spec:
  # A token lets one node in, once: a second try needs a new one.
  backoffLimit: 0
  template:
    metadata:
      labels: { app: plantao-offsite }
    spec:
      automountServiceAccountToken: false
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        - name: certificates
          image: busybox:1.36
          command: ["sh", "-c", "install -m 0600 /secret/token /secret/new.crt /secret/new.key /secret/ca.crt /run/plantao/"]
          securityContext: &locked
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: join-secret, mountPath: /secret, readOnly: true }
            - { name: tls, mountPath: /run/plantao }
      containers:
        - name: join
          image: plantao:0.5.0
          args:
            - join
            - --peer=centro.example:7402
            - --token-file=/run/plantao/token
            - --certificate=/run/plantao/new.crt
            - --key=/run/plantao/new.key
          securityContext: *locked
          env:
            - { name: CREDENTIALS_DIRECTORY, value: /run/keys }
          volumeMounts:
            - { name: data, mountPath: /var/lib/plantao }
            - { name: configuration, mountPath: /etc/plantao, readOnly: true }
            - { name: tls, mountPath: /run/plantao }
            - { name: keys, mountPath: /run/keys, readOnly: true }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: plantao-offsite }
        - name: configuration
          configMap: { name: plantao-offsite }
        - name: join-secret
          secret: { secretName: plantao-join, defaultMode: 288 }
        - name: tls
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
        - name: keys
          secret: { secretName: plantao-keys, defaultMode: 288 }
