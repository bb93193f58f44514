# Restores a backup into a new volume for the first pod of kubernetes.yaml. Set the image, and follow README.md.

apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-cairn-0
  labels: {app.kubernetes.io/name: cairn}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 20Gi}
---
# This pod must not have the label of the nodes, or the services would send requests to it.
apiVersion: v1
kind: Pod
metadata:
  name: cairn-restore
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: restore
      image: registry.example.org/cairn:2.1.0
      # The image has no tar, which "kubectl cp" needs, so the backup comes through "kubectl attach".
      stdin: true
      stdinOnce: true
      args:
        - backup
        - restore
        - "-"
        - --data=/var/lib/cairn/data
        - --key-file=/etc/cairn/secrets/key
        - --keep-webhooks
        # For an encrypted backup: kubectl create secret generic cairn-restore --from-file backup.key
        # - --identity=/etc/cairn/restore/backup.key
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/cairn}
        - {name: tmp, mountPath: /tmp}
        - {name: secrets, mountPath: /etc/cairn/secrets, readOnly: true}
        - {name: identity, mountPath: /etc/cairn/restore, readOnly: true}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-cairn-0}
    - name: tmp
      emptyDir: {}
    - name: secrets
      secret: {secretName: cairn, defaultMode: 0440}
    - name: identity
      secret: {secretName: cairn-restore, defaultMode: 0440, optional: true}
