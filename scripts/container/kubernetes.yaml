# Three servers as a StatefulSet. Push the image to your registry, name it below, and run
#
#     kubectl create secret generic zkfs-super --from-literal=digest="$(zkcli digest super)"
#     kubectl apply -f scripts/container/kubernetes.yaml
#
# Clients connect to zkfs:2181. They need no login, so only the NetworkPolicy below keeps others
# out, and the cluster's network plugin must enforce it.
#
# Do not change the number of servers with kubectl scale: the members of an ensemble are changed as
# zkfsd-operations(7) describes.
apiVersion: v1
kind: Service
metadata:
  name: zkfs
spec:
  selector: {app.kubernetes.io/name: zkfs}
  ports:
    - {name: client, port: 2181}
    - {name: http, port: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: zkfs-peers
spec:
  clusterIP: None
  # No server is ready before an election, and the election needs these names.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: zkfs}
  ports:
    - {name: quorum, port: 2888}
    - {name: election, port: 3888}
---
# A client or a Prometheus needs the label zkfs-client=true on its pod, and also on its namespace if
# that is another. Whoever reaches the quorum and election ports is trusted as a server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zkfs
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: zkfs}
  ingress:
    - ports: [{port: 2181}, {port: 8080}]
      from:
        - podSelector:
            matchLabels: {zkfs-client: "true"}
        - podSelector:
            matchLabels: {zkfs-client: "true"}
          namespaceSelector:
            matchLabels: {zkfs-client: "true"}
    - ports: [{port: 2181}, {port: 8080}, {port: 2888}, {port: 3888}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: zkfs}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zkfs
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: zkfs}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zkfs
spec:
  serviceName: zkfs-peers
  replicas: 3
  # A new ensemble waits for all of its voters, so the first pod alone would never become ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: zkfs}
  template:
    metadata:
      labels: {app.kubernetes.io/name: zkfs}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 75
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: zkfs}
      containers:
        - name: zkfsd
          image: registry.example.org/zkfs:1.3.0
          env:
            - {name: ALLOW_ANONYMOUS_LOGIN, value: "yes"}
            - {name: ZOO_REPLICAS, value: "3"}
            - {name: ZOO_DATA_LOG_DIR, value: /data}
            - {name: ZOO_INIT_LIMIT, value: "10"}
            - {name: ZOO_SYNC_LIMIT, value: "5"}
            - name: ZOO_SUPER_DIGEST
              valueFrom:
                secretKeyRef: {name: zkfs-super, key: digest}
          ports:
            - {name: client, containerPort: 2181}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: http, containerPort: 8080}
          # A large tree takes minutes to load.
          startupProbe:
            httpGet: {path: /commands/ruok, port: http}
            periodSeconds: 2
            failureThreshold: 450
          # This passes without a quorum, which a restart would not bring back.
          livenessProbe:
            httpGet: {path: /commands/ruok, port: http}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          # Let the Service drop this pod first. A client that is sent to a vanished pod waits 3 s.
          lifecycle:
            preStop: {exec: {command: [sleep, "15"]}}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            # Without a limit, each server budgets for all the memory of its node. The tree may take
            # seven eighths of the limit, less 48 MiB: 1Gi holds 750,000 znodes of 1 KB.
            # Set the request to the same value.
            # limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: conf, mountPath: /conf}
            - {name: logs, mountPath: /logs}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: conf, emptyDir: {}}
        - {name: logs, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
