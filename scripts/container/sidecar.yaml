# A pod whose application has the tree at /zkfs/zk. It needs Kubernetes 1.29 or later, and a
# namespace that allows privileged containers. Name your images and servers below.
apiVersion: v1
kind: Pod
metadata:
  name: app
  # The NetworkPolicy of kubernetes.yaml needs this label, and in another namespace than the
  # servers' also: kubectl label namespace NAMESPACE zkfs-client=true
  labels: {zkfs-client: "true"}
spec:
  automountServiceAccountToken: false
  # zkfs must see the processes that take locks and use inotify.
  shareProcessNamespace: true
  initContainers:
    - name: zkfs
      image: registry.example.org/zkfs:1.3.0
      restartPolicy: Always
      env:
        - {name: SERVERS, value: "zkfs.default:2181"}
      # The mount point is a subdirectory, because no container starts on a volume that is a dead
      # mount. The shell outlives zkfs and removes such a mount, which would block the pod's
      # deletion. If the shell is killed too, the next start of zkfs removes it. If the pod is deleted
      # before that start, it stays Terminating until you run this on its node:
      #   umount -l /var/lib/kubelet/pods/UID/volumes/kubernetes.io~empty-dir/zkfs/zk
      command:
        - sh
        - -c
        - |
          mkdir -m 555 /zkfs/zk 2>/dev/null
          zkfs -f "$SERVERS" /zkfs/zk &
          trap 'kill $!; wait $!' TERM
          wait $!
          status=$?
          umount -l /zkfs/zk 2>/dev/null
          exit $status
      startupProbe:
        exec: {command: [test, -e, /zkfs/zk/.zkfs/status]}
        periodSeconds: 1
        timeoutSeconds: 5
        failureThreshold: 60
      # The mount's cache takes a quarter of the limit, and at most 230 MiB.
      # resources: {limits: {memory: 256Mi}}
      securityContext: {privileged: true, runAsUser: 0}
      volumeMounts:
        - {name: zkfs, mountPath: /zkfs, mountPropagation: Bidirectional}
  containers:
    - name: app
      image: registry.example.org/app
      command: [zkrun, watch, /zkfs/zk/config, reload]
      volumeMounts:
        - {name: zkfs, mountPath: /zkfs, mountPropagation: HostToContainer}
  volumes:
    - {name: zkfs, emptyDir: {}}
