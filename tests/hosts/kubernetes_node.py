"""A Kubernetes of one node on an engine host, with a real kubelet, scheduler, containerd and runc.

It has neither DNS nor Services. The host has no cgroup controllers, so limits are not enforced.
"""

import json

from engine_host import BUSYBOX, boot_engine_host, from_conda_forge

DIRECTORY = "/etc/kubernetes"
SOCKET = "/run/cri/containerd.sock"
PAUSE = "local.test/pause:1"
START_DEADLINE_S = 240
CONTAINERD = f"""version = 2
root = "/var/lib/cri"
state = "/run/cri"
[grpc]
address = "{SOCKET}"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{PAUSE}"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
disable_hugetlb_controller = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
"""
POD_NETWORK = {"cniVersion": "0.4.0", "name": "pods", "plugins": [
    {"type": "bridge", "isDefaultGateway": True, "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}
KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
           "containerRuntimeEndpoint": f"unix://{SOCKET}", "cgroupsPerQOS": False, "enforceNodeAllocatable": [],
           "failSwapOn": False, "resolvConf": "", "imageGCHighThresholdPercent": 100, "evictionHard": {},
           "makeIPTablesUtilChains": False, "oomScoreAdj": 0, "authorization": {"mode": "AlwaysAllow"},
           "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}}
# The kubelet insists on these settings of the whole kernel. They stay as they are: the host sees files in their place.
KERNEL_SETTINGS = {"kernel/panic_on_oops": 1, "kernel/panic": 10, "vm/overcommit_memory": 1}


def boot_kubernetes_node(test):
    """Returns the host, on which root's kubectl is an administrator."""
    host = boot_engine_host(test, from_conda_forge("kubernetes", "kubelet", "etcd", "kubernetes-server=1.34",
                                                   "kubernetes-client=1.34", "kubernetes-helm=4"))
    _start_runtime(host)
    _start_control_plane(host)
    _start_kubelet(host)
    return host


def write_kubeconfig(host, path, token):
    cluster = {"server": f"https://{host.address}:6443", "certificate-authority": f"{DIRECTORY}/cert.pem"}
    host.write(path, json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "test",
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "clusters": [{"name": "test", "cluster": cluster}], "users": [{"name": "test", "user": {"token": token}}]}))


def _start(host, program, arguments):
    host.run(f"systemd-run --unit=test-{program} --property=Delegate=yes --working-directory={DIRECTORY} "
             f"{program} {' '.join(arguments.split())}")


def _start_runtime(host):
    host.write(f"{DIRECTORY}/containerd.toml", CONTAINERD)
    host.write("/etc/cni/net.d/10-pods.conflist", json.dumps(POD_NETWORK))
    _start(host, "containerd", "--config=containerd.toml")
    host.wait_until(f"test -S {SOCKET}")
    host.run(f"""tar -C busybox -c . | docker import -c 'ENTRYPOINT ["/bin/sleep", "1000000"]' - {PAUSE}
        docker save {PAUSE} {BUSYBOX} | ctr --address={SOCKET} --namespace=k8s.io images import -""")


def _start_control_plane(host):
    host.run(f"cd {DIRECTORY}; openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem "
             f"-subj /CN=test -addext subjectAltName=IP:{host.address}")
    host.write(f"{DIRECTORY}/tokens.csv", "administrator,admin,1,system:masters\n")
    write_kubeconfig(host, "/root/.kube/config", "administrator")
    _start(host, "etcd", "--data-dir=/var/lib/etcd --unsafe-no-fsync")
    _start(host, "kube-apiserver", f"""--etcd-servers=http://127.0.0.1:2379 --advertise-address={host.address}
        --tls-cert-file=cert.pem --tls-private-key-file=key.pem --token-auth-file=tokens.csv --authorization-mode=RBAC
        --service-account-key-file=cert.pem --service-account-signing-key-file=key.pem --service-account-issuer=test
        --service-cluster-ip-range=10.96.0.0/24 --kubelet-preferred-address-types=InternalIP""")
    host.wait_until(f"curl -sSf --cacert {DIRECTORY}/cert.pem https://{host.address}:6443/readyz", START_DEADLINE_S)
    common = "--kubeconfig=/root/.kube/config --leader-elect=false --secure-port=0"
    _start(host, "kube-controller-manager", f"{common} --root-ca-file=cert.pem")
    _start(host, "kube-scheduler", common)


def _start_kubelet(host):
    for name, value in KERNEL_SETTINGS.items():
        host.write(f"{DIRECTORY}/{name}", f"{value}\n")
        host.run(f"mount --bind {DIRECTORY}/{name} /proc/sys/{name}")
    host.run("test -e /dev/kmsg || ln -s /dev/null /dev/kmsg")
    host.write(f"{DIRECTORY}/kubelet.json", json.dumps(KUBELET))
    _start(host, "kubelet", f"--config=kubelet.json --kubeconfig=/root/.kube/config --node-ip={host.address}")
    host.run(f"""kubectl wait --timeout={START_DEADLINE_S}s --for=create node/{host.name}
        kubectl wait --timeout={START_DEADLINE_S}s --for=condition=Ready node/{host.name}""",
             deadline_s=2 * START_DEADLINE_S)
