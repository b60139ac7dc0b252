# An off-site node: it votes and stores all data, has no root key to decrypt it, and is the last choice as leader. Keep one
# replica: a second one would be another node, with an identity, keys and a volume of its own.
#
# Before it, once (docs/operations/deploy.md): the secrets `plantao-tls` (node.crt, node.key, ca.crt) and `plantao-keys`
# (storage), then the Job of offsite-join.yaml with a token. The kubelet has no Plantão certificate and cannot call the
# gRPC health service, so the probes run `plantaod probe` in the container.
apiVersion: v1
kind: Namespace
metadata:
  name: plantao
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: plantao-offsite
  namespace: plantao
data:
  plantaod.toml: |
    [node]
    data_dir = "/var/lib/plantao/node"
    name = "cofre"
    site = "nuvem-sp"
    country = "BR"
    medium = "block"
    peer_address = "cofre.example:7402"
    [listen]
    public = "127.0.0.1:7400"
    admin = "0.0.0.0:7401"
    peer = "0.0.0.0:7402"
    metrics = "0.0.0.0:7403"
    [tls]
    certificate = "/run/plantao/node.crt"
    key = "/run/plantao/node.key"
    roots = "/run/plantao/ca.crt"
    [slots]
    storage = { credential = "storage" }
    [storage]
    engine = "sled"
    [raft]
    prefer_leader = false
---
# Where the units and the operators reach it; `peer_address` is its public name. A node learns of a leader by that leader's calls, so
# they must come in before the pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: plantao-offsite
  namespace: plantao
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector: { app: plantao-offsite }
  ports:
    - { name: admin, port: 7401, targetPort: admin }
    - { name: peer, port: 7402, targetPort: peer }
    # The node listens on these only after `plantao gateway open`.
    - { name: gateway, port: 443, targetPort: gateway }
    - { name: acme, port: 80, targetPort: acme }
    - { name: programs, port: 7404, targetPort: programs }
---
# The pod's own name in the cluster, as a StatefulSet wants it.
apiVersion: v1
kind: Service
metadata:
  name: plantao-offsite-pod
  namespace: plantao
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: plantao-offsite }
  ports:
    - { name: metrics, port: 7403, targetPort: metrics }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: plantao-offsite
  namespace: plantao
spec:
  accessModes: [ReadWriteOncePod]
  resources:
    requests:
      storage: 200Gi
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: plantao-offsite
  namespace: plantao
spec:
  replicas: 1
  serviceName: plantao-offsite-pod
  selector:
    matchLabels: { app: plantao-offsite }
  template:
    metadata:
      labels: { app: plantao-offsite }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
        # Lets the gateway listen on ports 80 and 443 without a capability.
        sysctls:
          - { name: net.ipv4.ip_unprivileged_port_start, value: "80" }
      initContainers:
        # The node writes new certificates, roots and revocation lists beside its own, so that folder is on the volume. The
        # secret replaces its files only when the secret has changed. A node refuses a key that its group can read.
        - name: certificates
          image: busybox:1.36
          command:
            - sh
            - -ec
            - |
              cd /secret
              if ! sha256sum node.crt node.key ca.crt | cmp -s - /run/plantao/secret.sha256; then
                install -m 0600 node.crt node.key ca.crt /run/plantao/
                sync
                sha256sum node.crt node.key ca.crt > /run/plantao/secret.sha256
              fi
              chmod 0600 /run/plantao/node.key
          securityContext: &locked
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tls-secret, mountPath: /secret, readOnly: true }
            - { name: data, mountPath: /run/plantao, subPath: tls }
      containers:
        - name: plantaod
          image: plantao:0.5.0
          securityContext: *locked
          env:
            # As systemd would hand over a key.
            - { name: CREDENTIALS_DIRECTORY, value: /run/keys }
          ports:
            - { name: admin, containerPort: 7401 }
            - { name: peer, containerPort: 7402 }
            - { name: metrics, containerPort: 7403 }
            - { name: gateway, containerPort: 443 }
            - { name: acme, containerPort: 80 }
            - { name: programs, containerPort: 7404 }
          startupProbe:
            exec: { command: ["/usr/bin/plantaod", "probe"] }
            periodSeconds: 5
            timeoutSeconds: 6
            # A start reads every row of the state.
            failureThreshold: 120
          livenessProbe:
            exec: { command: ["/usr/bin/plantaod", "probe"] }
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 6
          readinessProbe:
            exec: { command: ["/usr/bin/plantaod", "probe"] }
            periodSeconds: 10
            timeoutSeconds: 6
          resources:
            requests: { cpu: 200m, memory: 256Mi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/plantao }
            - { name: configuration, mountPath: /etc/plantao, readOnly: true }
            - { name: data, mountPath: /run/plantao, subPath: tls }
            - { name: keys, mountPath: /run/keys, readOnly: true }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: plantao-offsite }
        - name: configuration
          configMap: { name: plantao-offsite }
        - name: tls-secret
          secret: { secretName: plantao-tls, defaultMode: 288 }
        - name: keys
          secret: { secretName: plantao-keys, defaultMode: 288 }
---
# In: the units on the peer port, operators on the admin port, Prometheus on the metrics port, anyone on the gateway's ports.
# Out: the units' peer ports, the mail server, HTTPS and DNS. Nothing else.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: plantao-offsite
  namespace: plantao
spec:
  podSelector:
    matchLabels: { app: plantao-offsite }
  policyTypes: [Ingress, Egress]
  ingress:
    # The units' public addresses: put yours here.
    - from:
        - ipBlock: { cidr: 203.0.113.0/24 }
      ports:
        - { protocol: TCP, port: 7401 }
        - { protocol: TCP, port: 7402 }
    - from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
      ports:
        - { protocol: TCP, port: 7403 }
    # Browsers, programs and the certificate authority connect to the gateway from any address.
    - ports:
        - { protocol: TCP, port: 443 }
        - { protocol: TCP, port: 80 }
        - { protocol: TCP, port: 7404 }
  egress:
    - to:
        - ipBlock: { cidr: 203.0.113.0/24 }
      ports:
        - { protocol: TCP, port: 7402 }
    # This node reports the loss of the units by e-mail. Providers change their addresses, so only the ports are fixed.
    - ports:
        - { protocol: TCP, port: 465 }
        - { protocol: TCP, port: 587 }
    # While it leads, this node calls the outside monitor.
    - ports:
        - { protocol: TCP, port: 443 }
    - to:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: kube-system }
      ports:
        - { protocol: UDP, port: 53 }
        - { protocol: TCP, port: 53 }
