# Unseals a standby Vault that has a copy of the primary's storage, checks its data, and seals the primary. The Secret
# "vault" has the keys unsealKeys (one per line) and secretId (of an AppRole), and the Secret "vault-ca" has ca.crt.
# The vault command must work in both pods. "drover rbac" prints the permissions for this file.
#
# Limits:
# - If the standby refuses the secret ID, both stay unsealed: correct the Secret and revert again, or restart the
#   standby.
# - The recipe seals one pod, so it does not stop a primary that has several.
# - The AppRole needs read on checkPath, and update and sudo on sys/seal.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: vault, namespace: storefront }
spec:
  parameters:
    - { name: primaryPod, required: true, description: The pod of the primary. }
    - { name: standbyPod, required: true, description: The pod of the standby. }
    - { name: standbyService, required: true, description: The Service of the standby. }
    - { name: roleId, required: true, description: The ID of the AppRole. }
    - { name: checkPath, required: true, description: The API path of a secret that always exists. }
  actions:
    # A revert must not seal a Vault that was already in use.
    - name: is-sealed
      type: Exec
      exec:
        pod: { name: '{{ .params.standbyPod }}' }
        command: [vault, status, -format=json]
        readOnly: true
        successCodes: [2]
        failWhen: '!json.initialized || !json.sealed'
    - name: unseal
      type: Exec
      secrets: &keys
        keys: { secretKeyRef: { name: vault, key: unsealKeys } }
      exec:
        pod: { name: '{{ .params.standbyPod }}' }
        command: &unseal
          - sh
          - -ec
          - |
            for key in $(cat); do printf %s "$key" | vault write sys/unseal key=- > /dev/null; done
            vault status -format=json
        stdin: '{{ .secrets.keys }}'
        idempotent: true
        failWhen: json.sealed
      rollback:
        secrets: &login
          id: { secretKeyRef: { name: vault, key: secretId } }
        exec:
          pod: { name: '{{ .params.standbyPod }}' }
          # It logs in again, because a token is valid on one server and may have expired. A failed login is not
          # retried, because Vault locks the role after five.
          command: &seal
            - sh
            - -ec
            - |
              if vault status > /dev/null; then
                token=$(vault write -field=token auth/approle/login role_id="$1" secret_id=-) || exit 3
                VAULT_TOKEN=$token vault operator seal >&2
              fi
              vault status -format=json || [ $? = 2 ]
            - sh
            - '{{ .params.roleId }}'
          stdin: '{{ .secrets.id }}'
          idempotent: true
          failWhen: exitCode == 3 || !json.sealed
    - name: login
      type: HTTP
      secrets: *login
      http:
        service: &standby { name: '{{ .params.standbyService }}', port: 8200, scheme: https }
        tls: &tls { secretRef: { name: vault-ca } }
        method: POST
        path: /v1/auth/approle/login
        headers: { Content-Type: application/json }
        body: '{"role_id": "{{ .params.roleId }}", "secret_id": "{{ .secrets.id }}"}'
      secretOutputs:
        token: response.json.auth.client_token
      rollback:
        http:
          service: *standby
          tls: *tls
          method: POST
          path: /v1/auth/token/revoke-self
          # A login that failed has left no token. That and an expired one get 403.
          headers: { X-Vault-Token: '{{ .outputs.login.secrets.token | default "none" }}' }
          successCodes: [204, 403]
    - name: has-data
      type: HTTP
      http:
        service: *standby
        tls: *tls
        path: '{{ .params.checkPath }}'
        headers: { X-Vault-Token: '{{ .outputs.login.secrets.token }}' }
        sensitive: true
        failWhen: response.status == 200 && size(response.json.data) == 0
    - name: seal-primary
      type: Exec
      emergency: { timeout: 15s, retryLimit: 0, tolerateFailure: true, catchUp: true }
      secrets: *login
      exec:
        pod: { name: '{{ .params.primaryPod }}' }
        command: *seal
        stdin: '{{ .secrets.id }}'
        idempotent: true
        failWhen: exitCode == 3 || !json.sealed
      rollback:
        secrets: *keys
        exec:
          pod: { name: '{{ .params.primaryPod }}' }
          command: *unseal
          stdin: '{{ .secrets.keys }}'
          idempotent: true
          failWhen: json.sealed
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: vault, namespace: storefront }
spec:
  description: Unseals a standby Vault with keys from a Secret, and checks it with a new token.
  serviceAccountName: vault-dr
  globalParams:
    - { name: primaryPod, value: vault-a-0 }
    - { name: standbyPod, value: vault-b-0 }
    - { name: standbyService, value: vault-b }
    - { name: roleId, value: dr }
    - { name: checkPath, value: /v1/secret/shop }
  stages:
    - name: switch
      workflows:
        - workflowRef: { name: vault }
