# A pod with the volume and zoo.cfg of zkfs-0, but without a server, for zkfsd --restore and --recover.
# See CONTAINERS in zkfsd-operations(7). Use the image and ZOO_REPLICAS of kubernetes.yaml.
apiVersion: v1
kind: Pod
metadata:
  name: zkfs-maintenance
spec:
  hostname: zkfs-0
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: maintenance
      image: registry.example.org/zkfs:1.3.0
      args: [sleep, infinity]
      env:
        - {name: ALLOW_ANONYMOUS_LOGIN, value: "yes"}
        - {name: ZOO_REPLICAS, value: "3"}
        - {name: ZOO_DATA_LOG_DIR, value: /data}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: conf, mountPath: /conf}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-zkfs-0}}
    - {name: conf, emptyDir: {}}
