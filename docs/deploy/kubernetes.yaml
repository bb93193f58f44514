# Three nodes. Set the image, --public-url and --proxy, and create the Secret "cairn" first.

# Gives each pod a stable name. Nodes must find each other before any of them can be ready.
apiVersion: v1
kind: Service
metadata:
  name: cairn-peers
  labels: {app.kubernetes.io/name: cairn}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: cairn}
  ports:
    - {name: cluster, port: 7400, targetPort: cluster}
---
# For players and organizers. Point an Ingress or a Gateway at it.
#
# During an upgrade, a pod lacks the scripts of the other version, so a browser must stay with one
# pod. sessionAffinity does that for clients of the service's address. Most Ingress controllers
# bypass that address, and need their own setting for sticky sessions, like this one for Traefik.
apiVersion: v1
kind: Service
metadata:
  name: cairn
  labels: {app.kubernetes.io/name: cairn}
  annotations:
    traefik.ingress.kubernetes.io/service.sticky.cookie: "true"
spec:
  sessionAffinity: ClientIP
  selector: {app.kubernetes.io/name: cairn}
  ports:
    - {name: http, port: 8080, targetPort: http}
---
# For administration, backups and metrics. Do not expose it.
apiVersion: v1
kind: Service
metadata:
  name: cairn-admin
  labels: {app.kubernetes.io/name: cairn}
spec:
  selector: {app.kubernetes.io/name: cairn}
  ports:
    - {name: admin, port: 8081, targetPort: admin}
---
# Without --replicas 5, a partition has three replicas in a cluster of any size, so only one node may be down.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cairn
  labels: {app.kubernetes.io/name: cairn}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: cairn}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cairn
  labels: {app.kubernetes.io/name: cairn}
spec:
  replicas: 3
  serviceName: cairn-peers
  # In order, the first pod would wait for a quorum and the second for the first. Updates still
  # replace one pod at a time.
  podManagementPolicy: Parallel
  # DNS may give a new pod's former address to some peers for 30 s. This and the shutdown delay keep
  # the next pod running for that long.
  minReadySeconds: 20
  selector:
    matchLabels: {app.kubernetes.io/name: cairn}
  template:
    metadata:
      labels: {app.kubernetes.io/name: cairn}
    spec:
      automountServiceAccountToken: false
      # Service links would set variables that begin with CAIRN_, like those of the settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # "Always" would make the keys in the data directory readable by the group at each start.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: cairn}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: cairn}
      containers:
        - name: cairn
          image: registry.example.org/cairn:2.1.0
          args:
            - serve
            - --data=/var/lib/cairn/data
            - --name=$(POD)
            - --advertise=$(POD).cairn-peers.$(NAMESPACE).svc:7400
            # Remove this before the StatefulSet grows.
            - --bootstrap-expect=3
            - --join=cairn-peers.$(NAMESPACE).svc:7400
            - --cluster=:7400
            - --http=:8080
            - --admin=:8081
            - --public-url=https://hunt.example.org
            # The network of the ingress controller's pods.
            - --proxy=10.0.0.0/8
            # Endpoints are removed some time after a pod gets SIGTERM.
            - --shutdown-delay=10s
            - --log-format=json
            - --secret-file=/etc/cairn/secrets/secret
            - --initial-admin-token-file=/etc/cairn/secrets/admin-token
            - --key-file=/etc/cairn/secrets/key
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          ports:
            - {name: cluster, containerPort: 7400}
            - {name: http, containerPort: 8080}
            - {name: admin, containerPort: 8081}
          # /livez passes while a node waits for its peers or reapplies its log, so there is no
          # startup probe, and a lost quorum restarts nothing.
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # The garbage collector follows the memory limit. A CPU limit would delay heartbeats.
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: data, mountPath: /var/lib/cairn}
            - {name: tmp, mountPath: /tmp}
            - {name: secrets, mountPath: /etc/cairn/secrets, readOnly: true}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: secrets
          secret: {secretName: cairn, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
