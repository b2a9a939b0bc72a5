# Points an existing Route 53 record at another value, as an IAM role that trusts the plan's ServiceAccount. A revert
# restores the value that the run read. A DRPolicy must allow the audience sts.amazonaws.com for the URL of STS; see
# docs/plans/cloud.md. "drover rbac" prints the permissions for this file.
# The API of Route 53 runs in us-east-1, so this recipe cannot leave that region while it is down.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: route53-role, namespace: storefront }
spec:
  parameters:
    - { name: api, required: true, description: The base URL of the API. }
    - { name: sts, required: true, description: The URL of STS in a region that survives. }
    - { name: role, required: true, description: The ARN of the role. }
    - { name: zone, required: true, description: The ID of the hosted zone. }
    - { name: record, required: true, description: The name in lowercase and with the final dot. }
    - { name: type, required: true, description: 'A, AAAA or CNAME.' }
    - { name: value, required: true, description: The new value. }
  actions:
    - name: before
      type: HTTP
      http:
        url: '{{ .params.api }}/2013-04-01/hostedzone/{{ .params.zone }}/rrset?name={{ .params.record }}&type={{ .params.type }}&maxitems=1'
        auth: &role
          awsSigV4:
            region: us-east-1
            service: route53
            roleArn: '{{ .params.role }}'
            stsUrl: '{{ .params.sts }}'
        # The list starts at the name, so a missing record yields the next one. The rollback can restore only a
        # record with one value and no routing policy. Route 53 returns a wildcard as its octal code.
        failWhen: >-
          response.status == 200 && (
          !response.body.contains("<Name>" + params.record.split("*").join("\\052") + "</Name>") ||
          !response.body.contains("<Type>" + params.type + "</Type>") ||
          response.body.contains("<SetIdentifier>") ||
          size(response.body.split("<Value>")) != 2)
      outputs:
        value: response.body.split("<Value>")[1].split("</Value>")[0]
        ttl: response.body.split("<TTL>")[1].split("</TTL>")[0]
    # An UPSERT can be repeated safely.
    - name: change
      type: HTTP
      http:
        method: POST
        url: '{{ .params.api }}/2013-04-01/hostedzone/{{ .params.zone }}/rrset/'
        auth: *role
        headers: { Content-Type: application/xml }
        escape: XML
        body: |
          <ChangeResourceRecordSetsRequest xmlns="https://route53.amazonaws.com/doc/2013-04-01/">
            <ChangeBatch><Changes><Change>
              <Action>UPSERT</Action>
              <ResourceRecordSet>
                <Name>{{ .params.record }}</Name>
                <Type>{{ .params.type }}</Type>
                <TTL>{{ .outputs.before.values.ttl }}</TTL>
                <ResourceRecords>
                  <ResourceRecord><Value>{{ .params.value }}</Value></ResourceRecord>
                </ResourceRecords>
              </ResourceRecordSet>
            </Change></Changes></ChangeBatch>
          </ChangeResourceRecordSetsRequest>
      outputs:
        id: response.body.split("<Id>/change/")[1].split("</Id>")[0]
      rollback:
        http:
          method: POST
          url: '{{ .params.api }}/2013-04-01/hostedzone/{{ .params.zone }}/rrset/'
          auth: *role
          headers: { Content-Type: application/xml }
          escape: XML
          body: |
            <ChangeResourceRecordSetsRequest xmlns="https://route53.amazonaws.com/doc/2013-04-01/">
              <ChangeBatch><Changes><Change>
                <Action>UPSERT</Action>
                <ResourceRecordSet>
                  <Name>{{ .params.record }}</Name>
                  <Type>{{ .params.type }}</Type>
                  <TTL>{{ .outputs.before.values.ttl }}</TTL>
                  <ResourceRecords>
                    <ResourceRecord><Value>{{ .outputs.before.values.value }}</Value></ResourceRecord>
                  </ResourceRecords>
                </ResourceRecordSet>
              </Change></Changes></ChangeBatch>
            </ChangeResourceRecordSetsRequest>
    # This step is there for its rollback, which runs before that of change. It stops a revert if the record was edited
    # after the run. To overwrite that edit, revert with --skip not-edited.
    - name: not-edited
      type: Wait
      wait: { duration: 1ms }
      rollback:
        type: HTTP
        http:
          url: '{{ .params.api }}/2013-04-01/hostedzone/{{ .params.zone }}/rrset?name={{ .params.record }}&type={{ .params.type }}&maxitems=1'
          auth: *role
          failWhen: >-
            response.status == 200 && (
            !response.body.contains("<Name>" + params.record.split("*").join("\\052") + "</Name>") ||
            !response.body.contains("<TTL>" + outputs.before.values.ttl + "</TTL>") ||
            size(response.body.split("<Value>")) != 2 ||
            !(response.body.split("<Value>")[1].split("</Value>")[0] in [params.value, outputs.before.values.value]))
    - name: in-sync
      type: HTTP
      timeout: 5m
      http:
        url: '{{ .params.api }}/2013-04-01/change/{{ .outputs.change.values.id }}'
        auth: *role
        until: response.body.contains("<Status>INSYNC</Status>")
        failWhen: response.status in [403, 404]
    - name: has-value
      type: HTTP
      http:
        url: '{{ .params.api }}/2013-04-01/hostedzone/{{ .params.zone }}/rrset?name={{ .params.record }}&type={{ .params.type }}&maxitems=1'
        auth: *role
        failWhen: response.status == 200 && !response.body.contains("<Value>" + params.value + "</Value>")
    # After this, a later stage can stop the old site. In an emergency it is already down.
    - name: caches-expired
      type: Wait
      when: runMode != "Emergency"
      wait: { duration: '{{ .outputs.before.values.ttl }}s' }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: route53-role, namespace: storefront }
spec:
  description: Switches a DNS record in Route 53 with an IAM role instead of a stored key.
  serviceAccountName: route53-role
  globalParams:
    - { name: api, value: 'https://route53.amazonaws.com' }
    - { name: sts, value: 'https://sts.us-west-2.amazonaws.com' }
    - { name: role, value: 'arn:aws:iam::111122223333:role/storefront-dr' }
    - { name: zone, value: Z0000000EXAMPLE }
    - { name: record, value: shop.example.com. }
    - { name: type, value: A }
    - { name: value, value: 203.0.113.20 }
  stages:
    - name: dns
      workflows:
        - workflowRef: { name: route53-role }
