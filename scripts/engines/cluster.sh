# shellcheck shell=sh
# start_cluster makes this host a Kubernetes with one node, and a DNS cache of 30 seconds.
# shellcheck disable=SC2154 # lib.sh sets work
node=10.77.0.1

prepare_node () {
	rm -rf /var/lib/kubelet /var/lib/containerd /var/lib/cni /var/lib/volumes /var/log/pods
	ip link add node0 type bridge
	ip address add $node/24 dev node0
	ip link set node0 up
	ip route add default dev node0
	sysctl -qw net.ipv4.ip_forward=1
	# The kubelet insists on these values. They are machine-wide, so it gets plain files.
	for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
		kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000
	do
		file=$(mktemp -p /run)
		echo "${setting#*=}" >"$file"
		mount --bind "$file" "/proc/sys/${setting%=*}"
	done
}

start_control_plane () {
	openssl genrsa -out accounts.key 2048
	token=$(openssl rand -hex 16)
	echo "$token,admin,1,system:masters" >tokens
	export KUBECONFIG="$work/kubeconfig"
	kubectl config set-cluster test --server=https://$node:6443 --certificate-authority=certs/apiserver.crt
	kubectl config set-credentials admin --token="$token"
	kubectl config set-context test --cluster=test --user=admin
	kubectl config use-context test
	start etcd etcd --data-dir etcd --unsafe-no-fsync
	start apiserver kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$node \
		--cert-dir=certs --token-auth-file=tokens --authorization-mode=RBAC --allow-privileged \
		--service-cluster-ip-range=10.79.0.0/24 --kubelet-preferred-address-types=InternalIP \
		--service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key \
		--service-account-issuer=https://kubernetes.default.svc
	within 200 'kubectl get --raw /readyz'
	set -- --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0
	start scheduler kube-scheduler "$@"
	start controllers kube-controller-manager "$@" --service-account-private-key-file=accounts.key \
		--root-ca-file=certs/apiserver.crt
}

start_runtime () {
	mkdir -p /etc/cni/net.d
	cat >/etc/cni/net.d/10-pods.conflist <<-END
		{"cniVersion": "1.0.0", "name": "pods", "plugins": [{
		  "type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
		  "ipam": {"type": "host-local", "subnet": "10.78.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
	END
	# The application's image only sleeps by default, so it also serves as the pods' sandbox.
	cat >containerd.toml <<-END
		version = 2
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "docker.io/library/app:latest"
		restrict_oom_score_adj = true
		disable_apparmor = true
		cni.bin_dir = "/usr/lib/cni"
	END
	start containerd containerd --config containerd.toml
	within 60 'ctr version'
	ctr --namespace k8s.io images import "$images"
}

start_node () {
	cat >kubelet.yaml <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		clusterDNS: [$node]
		clusterDomain: cluster.local
		resolvConf: ""
		cgroupDriver: cgroupfs
		failSwapOn: false
		oomScoreAdj: 0
		maxOpenFiles: $(prlimit --nofile --noheadings --output HARD)
		imageGCHighThresholdPercent: 100
		evictionHard: {nodefs.available: "1%"}
		localStorageCapacityIsolation: false
	END
	cat >Corefile <<-END
		. {
		  bind $node
		  kubernetes cluster.local in-addr.arpa {
		    kubeconfig $KUBECONFIG test
		    ttl 30
		  }
		  cache 30
		}
	END
	start kubelet kubelet --kubeconfig="$KUBECONFIG" --config=kubelet.yaml --node-ip=$node
	start proxy kube-proxy --kubeconfig="$KUBECONFIG" --cluster-cidr=10.78.0.0/24 --oom-score-adj=0 \
		--conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 \
		--conntrack-tcp-timeout-close-wait=0
	start dns coredns -conf Corefile
	within 120 'kubectl wait --timeout=0 --for=condition=Ready node/host && kubectl get serviceaccount default'
}

# add_volume NAME: a directory stands in for a storage class.
add_volume () {
	mkdir -p "/var/lib/volumes/$1"
	kubectl apply -f - <<-END
		apiVersion: v1
		kind: PersistentVolume
		metadata: {name: $1}
		spec:
		  capacity: {storage: 10Gi}
		  accessModes: [ReadWriteOnce]
		  local: {path: /var/lib/volumes/$1}
		  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
		    {key: kubernetes.io/hostname, operator: Exists}]}]}}
	END
}

start_cluster () {
	prepare_node
	start_runtime
	start_control_plane
	start_node
	for name in a b c
	do
		add_volume $name
	done
}
