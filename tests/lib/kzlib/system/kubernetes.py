"""Runs a Kubernetes control plane and one node in a Lab, and installs kz's chart on it.

The lab reaches the pods and Services, and resolves their full names. Resource limits have no effect."""

import hashlib
import http.client
import io
import json
import pathlib
import secrets
import ssl
import tarfile
import types

import kzlib
from kzlib.system import containers, lab

CHART = kzlib.REPO / "packaging/helm/kz"
NODE, NODE_ADDRESS, ZONE = "node", "10.88.0.1", "zone-a"
ROLLOUT_SECONDS = 4 * kzlib.LIMIT
VOLUMES = 30
DNS_TTL_SECONDS = 5  # the default of CoreDNS. Many clusters have 30, which only makes rollouts longer.

# The kubelet insists on some settings of the whole machine. It sees the values that it wants, and the machine stays.
NODE_SETUP = f"""
hostname {NODE}
ip link add cni0 type bridge
ip link set cni0 address 02:00:00:00:00:01 up
ip address add {NODE_ADDRESS}/16 dev cni0
ip route add default dev cni0
sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
echo nameserver {NODE_ADDRESS} > /etc/resolv.conf
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \\
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run)
  echo "${{setting#*=}}" > "$file"
  mount --bind "$file" "/proc/sys/${{setting%=*}}"
done
openssl genrsa -out accounts.key 2048
"""

CONTAINERD_CONFIG = """
version = 2
[plugins."io.containerd.internal.v1.opt"]
path = "/var/lib/containerd/opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "{dir}/cni"
"""

POD_NETWORK = {
    "cniVersion": "0.4.0",
    "name": "lab",
    "plugins": [
        {
            "type": "bridge",
            "bridge": "cni0",
            "hairpinMode": True,
            "ipam": {
                "type": "host-local",
                "ranges": [[{"subnet": "10.88.0.0/16", "gateway": NODE_ADDRESS}]],
                "routes": [{"dst": "0.0.0.0/0"}],
            },
        }
    ],
}

KUBELET_CONFIG = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
    "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
    "cgroupsPerQOS": False,
    "enforceNodeAllocatable": [],
    "protectKernelDefaults": True,
    "oomScoreAdj": 0,
    "maxOpenFiles": 0,
    "failSwapOn": False,
    "localStorageCapacityIsolation": False,
    "evictionHard": {"nodefs.available": "0%"},
    "imageGCHighThresholdPercent": 100,
    "clusterDNS": [NODE_ADDRESS],
    "clusterDomain": "cluster.local",
    "resolvConf": "",
    "volumePluginDir": "/var/lib/kubelet/volume-plugins",
}

# The lab's own name server on loopback knows no names.
COREFILE = f"""
cluster.local {{
  bind {NODE_ADDRESS}
  kubernetes {{
    kubeconfig kubeconfig lab
    ttl {DNS_TTL_SECONDS}
  }}
  cache {DNS_TTL_SECONDS}
}}
. {{
  bind {NODE_ADDRESS}
  forward . 127.0.0.1
}}
"""


def program(name):
    path = kzlib.REPO / "build/conda/kubernetes/bin" / name
    assert path.exists(), f"{name} is missing; run tests/tools/kubernetes.sh"
    return path


def add_file(tar, name, data):
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(data), 0o755
    tar.addfile(entry, io.BytesIO(data))


def archive(files):
    """Returns a tar archive of executable files, given as {name: bytes}."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for name, data in files.items():
            add_file(tar, name, data)
    return out.getvalue()


def sandbox_image():
    """Returns the image that holds a pod's namespaces, in the format of `docker save`."""
    layer = archive({"sleep": pathlib.Path("/bin/busybox").read_bytes()})
    config = {
        "architecture": kzlib.run("dpkg", "--print-architecture", check=0).stdout.strip(),
        "os": "linux",
        "config": {"Entrypoint": ["/sleep", "2000000000"]},
        "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]},
    }
    manifest = [{"Config": "config.json", "RepoTags": ["localhost/pause:1"], "Layers": ["layer.tar"]}]
    return archive(
        {"manifest.json": json.dumps(manifest).encode(), "config.json": json.dumps(config).encode(), "layer.tar": layer}
    )


class Kubernetes(lab.Lab):
    """The constructor starts the control plane. start_node() makes the cluster usable."""

    def __init__(self):
        for name in "containerd", "runc", "conntrack", "iptables":
            kzlib.require(name)
        super().__init__()
        self.token = secrets.token_hex(16)
        self.daemons = []
        self.make_system_private()
        self.run("sh", "-ec", NODE_SETUP, cwd=self.dir, check=0)
        server = {"server": f"https://{NODE_ADDRESS}:6443", "insecure-skip-tls-verify": True}
        kubeconfig = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "lab", "cluster": server}],
            "users": [{"name": "admin", "user": {"token": self.token}}],
            "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "admin"}}],
            "current-context": "lab",
        }
        (self.dir / "cni").mkdir()
        for name, text in {
            "kubeconfig": json.dumps(kubeconfig),
            "tokens.csv": f"{self.token},admin,admin,system:masters\n",
            "containerd.toml": CONTAINERD_CONFIG.format(dir=self.dir),
            "cni/lab.conflist": json.dumps(POD_NETWORK),
            "kubelet.json": json.dumps(KUBELET_CONFIG),
            "Corefile": COREFILE,
        }.items():
            (self.dir / name).write_text(text)
        self.daemon(program("etcd"), "--data-dir=/run/etcd")
        self.daemon(
            program("kube-apiserver"), "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=certs",
            f"--advertise-address={NODE_ADDRESS}", "--service-cluster-ip-range=10.96.0.0/16",
            "--token-auth-file=tokens.csv", "--authorization-mode=RBAC", "--service-account-issuer=lab",
            "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
            "--kubelet-preferred-address-types=InternalIP", "--feature-gates=PodTopologyLabelsAdmission=true",
        )  # fmt: skip
        self.daemon("containerd", "--config=containerd.toml")

    def daemon(self, *argv):
        log = self.dir / f"{pathlib.Path(argv[0]).name}.log"
        self.daemons.append(self.start(*argv, log=log, cwd=self.dir))

    def wait_for(self, what, condition, seconds=ROLLOUT_SECONDS):
        def check():
            for daemon in self.daemons:
                daemon.assert_alive()
            return condition()

        return kzlib.wait_for(what, check, seconds, pause=0.5)

    def ctr(self, *argv, **options):
        return self.run("ctr", "--namespace=k8s.io", *argv, check=0, **options)

    def load_image(self, kz):
        """Builds the image kz as `make image` does. It gets the tag of the chart's default, and the tag `next`."""
        version = kzlib.run(kz, "--version", check=0).stdout.split()[1]
        with containers.Podman() as podman:
            podman.build_images(kz)
            podman.run("podman", "save", "--output", self.dir / "kz.tar", f"localhost/kz:{version}", check=0)
        with tarfile.open(self.dir / "kz.tar") as tar:
            (manifest,) = json.load(tar.extractfile("manifest.json"))
        manifest["RepoTags"] = [f"kz:{version}", "kz:next"]  # without podman's prefix
        with tarfile.open(self.dir / "kz.tar", "a") as tar:
            add_file(tar, "manifest.json", json.dumps([manifest]).encode())
        self.ctr("images", "import", self.dir / "kz.tar")

    def start_node(self):
        self.wait_for("containerd", lambda: self.ctr("images", "import", "-", input=sandbox_image()))
        self.wait_for("the API server", lambda: self.request("GET", "/readyz")[0] == 200)
        alone = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"]
        self.daemon(program("kube-controller-manager"), *alone, "--service-account-private-key-file=accounts.key")
        retry = "--pod-max-in-unschedulable-pods-duration=1s"  # it can miss the binding of a volume
        self.daemon(program("kube-scheduler"), *alone, retry)
        self.daemon(
            program("kubelet"), "--kubeconfig=kubeconfig", "--config=kubelet.json", f"--node-ip={NODE_ADDRESS}",
            f"--node-labels=topology.kubernetes.io/zone={ZONE}",
        )  # fmt: skip
        self.daemon(
            program("kube-proxy"), "--kubeconfig=kubeconfig", "--cluster-cidr=10.88.0.0/16", "--oom-score-adj=0",
            "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0",
            "--conntrack-tcp-timeout-close-wait=0",
        )  # fmt: skip
        self.daemon(program("coredns"), "-conf", "Corefile")
        for number in range(VOLUMES):
            self.add_volume(f"volume-{number}")
        self.wait_for("the node", lambda: not self.api("GET", f"/api/v1/nodes/{NODE}")["spec"].get("taints"))

    def add_volume(self, name):
        """Like a new disk of a cloud, it belongs to root and has lost+found."""
        (self.dir / name / "lost+found").mkdir(0o700, parents=True)
        term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
        spec = {
            "capacity": {"storage": "10Gi"},
            "accessModes": ["ReadWriteOnce"],
            "local": {"path": str(self.dir / name)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
        }
        self.api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": spec})

    def request(self, method, path, body=None):
        """Calls the API server, which is much cheaper than kubectl. Returns the status and the body."""
        connection = http.client.HTTPSConnection(
            NODE_ADDRESS, 6443, timeout=kzlib.LIMIT, context=ssl._create_unverified_context()
        )
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            with self.network():
                connection.connect()
            headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def api(self, method, path, body=None):
        status, text = self.request(method, path, body)
        assert status < 400, f"{method} {path}: {text}"
        return json.loads(text)

    def client(self, name, *argv, check=0, **options):
        """Runs kubectl or helm."""
        env = {"KUBECONFIG": str(self.dir / "kubeconfig"), "HOME": str(self.dir)}
        return self.run(program(name), *argv, env=env, check=check, timeout=2 * ROLLOUT_SECONDS, **options)


class HelmRelease:
    """The release kz, in a new namespace that enforces the pod security standard `restricted`."""

    def __init__(self, cluster, namespace):
        self.cluster, self.namespace = cluster, namespace
        self.path = f"/api/v1/namespaces/{namespace}"
        self.domain = f"{namespace}.svc.cluster.local"
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        cluster.api("POST", "/api/v1/namespaces", {"metadata": {"name": namespace, "labels": labels}})
        cluster.wait_for("the service account", lambda: self.api("GET", "serviceaccounts/default"))

    def api(self, method, path, body=None):
        return self.cluster.api(method, f"{self.path}/{path}", body)

    def kubectl(self, *argv, **options):
        return self.cluster.client("kubectl", "--namespace", self.namespace, *argv, **options)

    def helm(self, *argv, **options):
        return self.cluster.client("helm", "--namespace", self.namespace, *argv, **options)

    def apply(self, verb, values, *options, wait=True, check=0):
        """Runs `helm install` or `helm upgrade`."""
        waiting = ["--wait"] if wait else []
        result = self.helm(
            verb, "kz", CHART, "--values=-", f"--timeout={ROLLOUT_SECONDS}s", *waiting, *options,
            input=json.dumps(values), check=check,
        )  # fmt: skip
        if wait and check == 0:
            self.wait_until_rolled_out()
        return result

    def install(self, values=None, **options):
        return self.apply("install", values or {}, **options)

    def upgrade(self, values, **options):
        return self.apply("upgrade", values, "--reuse-values", **options)

    def uninstall(self):
        self.helm("uninstall", "kz")
        self.cluster.wait_for("the pods to stop", lambda: not self.pods(), 2 * kzlib.LIMIT)

    def wait_until_rolled_out(self):
        def is_done(workload):
            status, count = workload["status"], workload["spec"]["replicas"]
            counts = {status.get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")}
            return status["observedGeneration"] == workload["metadata"]["generation"] and counts == {count}

        path = f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets"
        self.cluster.wait_for(
            "the rollout",
            lambda: (
                all(map(is_done, self.cluster.api("GET", path)["items"]))
                and all(pod.ready and not pod.terminating for pod in self.pods().values())
            ),
        )

    def pods(self, component=""):
        """Returns the pods of the servers and the console, by name."""
        return {
            pod["metadata"]["name"]: types.SimpleNamespace(
                uid=pod["metadata"]["uid"],
                terminating="deletionTimestamp" in pod["metadata"],
                image=pod["spec"]["containers"][0]["image"],
                address=pod["status"].get("podIP"),
                ready=any(c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", [])),
                restarts=sum(status["restartCount"] for status in pod["status"].get("containerStatuses", [])),
            )
            for pod in self.api("GET", "pods")["items"]
            if pod["spec"]["restartPolicy"] == "Always" and pod["metadata"]["name"].startswith(f"kz-{component}")
        }

    def container_id(self, pod):
        (status,) = self.api("GET", f"pods/{pod}")["status"]["containerStatuses"]
        return status["containerID"].removeprefix("containerd://")

    def crash(self, pod):
        """Kills all processes of the pod's container."""
        self.cluster.ctr("tasks", "kill", "--signal=KILL", self.container_id(pod))

    def resolve(self, host):
        """Returns the address of a name in the namespace. The test process does not have the lab's resolv.conf."""
        return self.cluster.run("getent", "hosts", f"{host}.{self.domain}", check=0).stdout.split()[0]

    def log(self, pod):
        return self.cluster.request("GET", f"{self.path}/pods/{pod}/log")[1]

    def exec(self, pod, script, **options):
        return self.kubectl("exec", pod, "--", "bash", "-ec", script, **options)

    def volume(self, pod):
        return self.cluster.dir / self.api("GET", f"persistentvolumeclaims/data-{pod}")["spec"]["volumeName"]

    def describe(self):
        text = self.kubectl("get", "pods", "--output=wide").stdout
        text += self.kubectl("events", "--types=Warning").stdout[-4000:]
        names = [pod["metadata"]["name"] for pod in self.api("GET", "pods")["items"]]
        return text + "".join(f"\n---- {name}\n{self.log(name)[-3000:]}" for name in names)

    def close(self):
        self.cluster.request("DELETE", self.path)
        self.cluster.wait_for("the pods to stop", lambda: not self.pods(), 2 * kzlib.LIMIT)


class ZooKeeperVolumes(list):
    """The volumes of a release's ZooKeeper servers, in the form in which DeploymentLoad expects hosts."""

    def __init__(self, release):
        volumes = [release.volume(pod) for pod in release.pods("zookeeper")]
        super().__init__(types.SimpleNamespace(path=lambda _, volume=volume: volume / "data") for volume in volumes)
        self.lab = release.cluster
