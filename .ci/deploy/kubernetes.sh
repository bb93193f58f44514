#!/usr/bin/env bash
# Submits kubernetes.yaml to a real API server, with strict field validation, in a namespace that
# enforces the restricted Pod Security level. The real controllers then have to create all three
# pods at once. There is no kubelet, so no pod runs. Uses the ports 26440 to 26442.
. "$(dirname "$0")/common.sh"
need etcd kube-apiserver kube-controller-manager kubectl openssl

openssl genrsa -out "$dir/accounts.key" 2048 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >"$dir/tokens"
etcd --data-dir "$dir/etcd" --unsafe-no-fsync --listen-peer-urls http://127.0.0.1:26441 \
	--listen-client-urls http://127.0.0.1:26442 --advertise-client-urls http://127.0.0.1:26442 2>"$dir/etcd.log" &
pids+=($!)
kube-apiserver --etcd-servers http://127.0.0.1:26442 --bind-address 127.0.0.1 --secure-port 26440 --cert-dir "$dir" \
	--advertise-address 192.0.2.1 --service-cluster-ip-range 10.96.0.0/16 --token-auth-file "$dir/tokens" --authorization-mode RBAC \
	--service-account-issuer test --service-account-key-file "$dir/accounts.key" --service-account-signing-key-file "$dir/accounts.key" 2>"$dir/api.log" &
pids+=($!)

export KUBECONFIG=$dir/kubeconfig KUBECACHEDIR=$dir/cache
{
	kubectl config set-cluster test --server https://127.0.0.1:26440 --certificate-authority "$dir/apiserver.crt"
	kubectl config set-credentials test --token "$token"
	kubectl config set-context test --cluster test --user test --namespace hunts
	kubectl config use-context test
} >/dev/null
await kubectl get --raw /readyz
kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
	--controllers statefulset,serviceaccount,disruption 2>"$dir/controllers.log" &
pids+=($!)

kubectl create namespace hunts
kubectl label namespace hunts pod-security.kubernetes.io/{enforce,warn}=restricted
apply() { kubectl apply --validate=strict --warnings-as-errors "$@"; }
for mutation in 's/runAsNonRoot: true/runAsNonRoot: false/' 's/minReadySeconds/minReadySecs/'; do
	if sed "$mutation" docs/deploy/kubernetes.yaml | apply --dry-run=server -f - >/dev/null 2>&1; then
		echo "FAILED: the server accepts the manifest after $mutation" && exit 1
	fi
done
create_secrets "$dir/secrets"
kubectl create secret generic cairn --from-file "$dir/secrets"
apply -f docs/deploy/kubernetes.yaml
await kubectl get pod/cairn-{0,1,2} pvc/data-cairn-{0,1,2}
kubectl wait --timeout 2m --for 'jsonpath={.status.desiredHealthy}=2' poddisruptionbudget/cairn
pass
