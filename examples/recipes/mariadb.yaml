# Promotes a MariaDB replica, and makes the old primary its replica. Both servers need GTID replication, log_bin and
# log_slave_updates, and must have no scheduled events. The Secret "mariadb" has the keys username and password. All
# actions share one script, in which STEP selects a function. "drover rbac" prints the permissions for this file.
#
# Limits:
# - The MariaDB user also replicates. In the test it has SUPER, RELOAD, READ_ONLY ADMIN, REPLICATION SLAVE,
#   REPLICATION SLAVE ADMIN, SLAVE MONITOR, and SELECT on the database. Applications must not have READ_ONLY ADMIN,
#   which overrides read_only.
# - The recipe sets up MariaDB's replication with the default port and without TLS. If you need other options, add
#   them to its CHANGE MASTER.
# - A backup's lock on the MariaDB replica can delay its promotion.
# - If a MariaDB revert fails after its fence, both servers are read-only until you revert again. If it has already
#   made the original primary writable, first make the other server its replica.
# - The MariaDB recipe compares positions and one table, so it does not notice skipped or repeated writes in other
#   tables. If the primary's binary log has no transaction, the promotion can fail until you write one.
# - The fence does not survive a restart of the primary. If that has accepted writes again, the run fails and discards
#   none.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: mariadb, namespace: storefront }
spec:
  parameters:
    - { name: primary, required: true, description: The host that the replica replicates from. }
    - { name: replica, required: true, description: The host of the replica. }
    - { name: checkTable, required: true, description: 'A small table that has rows, as DATABASE.TABLE.' }
    - { name: image, default: 'mariadb:10.11', description: An image with the mariadb client. }
  actions:
    - name: has-data
      type: Job
      secrets: &secrets
        username: { secretKeyRef: { name: mariadb, key: username } }
        password: { secretKeyRef: { name: mariadb, key: password } }
      job:
        readOnly: true
        namespace: storefront
        script:
          image: '{{ .params.image }}'
          command: [env, STEP=check, sh, -eu]
          env: &env
            PRIMARY: '{{ .params.primary }}'
            REPLICA: '{{ .params.replica }}'
            TABLE: '{{ .params.checkTable }}'
            DB_USER: '{{ .secrets.username }}'
            MYSQL_PWD: '{{ .secrets.password }}'
          source: &source |
            sql() { printf '%s\n' "$2" | mariadb -h "$1" -u "$DB_USER" --connect-timeout 5 "${3:--N}"; }
            status() { sql "$1" 'SHOW SLAVE STATUS' --vertical | sed -n "s/^ *$2: //p"; }
            quote() { printf %s "$1" | sed "s/['\\\\]/&&/g"; }
            fail() { echo "$1" >&2; exit 1; }
            replicates() {
              sql "$1" 'DO 0' || fail "$1 does not answer, so its role is unknown"
              [ "$(status "$1" Master_Host)" = "$2" ]
            }
            reach() { [ "$(sql "$1" "SELECT MASTER_GTID_WAIT('$2', 120)")" = 0 ] || fail "$1 has not reached $2"; }
            runs() { [ "$(status "$1" Slave_IO_Running) $(status "$1" Slave_SQL_Running)" = 'Yes Yes' ]; }
            # MASTER_GTID_WAIT compares only sequence numbers, which another history has too.
            # The optional arguments are the variable that has the positions, and the only server ID to compare.
            is_within() {
              last=$(sql "$1" "SELECT REPLACE(@@${3:-gtid_binlog_pos}, ',', ' ')")
              known=$(sql "$2" "SELECT CONCAT(@@gtid_binlog_state, ',', @@gtid_slave_pos)")
              for gtid in $last; do
                case $gtid in *-${4:-*}-*) ;; *) continue ;; esac
                case ,$known, in *,$gtid,*) ;; *) fail "$1 has the transaction $gtid, which $2 lacks" ;; esac
              done
            }
            has_domain() {
              known=$(sql "$1" "SELECT CONCAT(@@gtid_binlog_pos, ',', @@gtid_slave_pos)") || exit 1
              case ,$known in *,$2-*) ;; *) return 1 ;; esac
            }
            # Takes a replica and its primary.
            may_lead() {
              # Without gtid_strict_mode, a server replicates although it has writes of its own.
              is_within "$1" "$2" gtid_binlog_state "$(sql "$1" 'SELECT @@server_id')"
              # Its numbering would start again, and the other server would skip those writes.
              domain=$(sql "$1" 'SELECT @@gtid_domain_id')
              has_domain "$1" "$domain" || ! has_domain "$2" "$domain" ||
                fail "$2 has a position in the domain $domain, which $1 lacks"
            }
            agree() {
              first=$(sql "$PRIMARY" "$1") && second=$(sql "$REPLICA" "$1") && [ "$first" = "$second" ]
            }
            case $TABLE in *[!A-Za-z0-9_.]*) fail "checkTable is $TABLE; must be DATABASE.TABLE" ;; esac

            # Each step takes the server that gives up the primary's role, and the server that gets it.
            check() {
              replicates "$2" "$1" || fail "$2 is not a replica of $1"
              [ "$(status "$2" Using_Gtid)" != No ] || fail "$2 does not replicate with GTIDs"
              [ "$(sql "$2" "SELECT 1 FROM $TABLE LIMIT 1")" = 1 ] || fail "$TABLE has no row on $2"
            }
            fence() {
              position=$(sql "$1" 'SET GLOBAL read_only = 1; SELECT @@gtid_binlog_pos')
              # After an Emergency run, the other server is the primary already, and only the fence is owed.
              replicates "$2" "$1" || [ "$(sql "$2" 'SELECT @@read_only + 0')" = 1 ] || return 0
              reach "$2" "$position"
              is_within "$1" "$2"
              is_within "$2" "$1" gtid_slave_pos
              may_lead "$2" "$1"
              # The old primary will follow from here. After a RESET MASTER, this can be a position of its earlier history.
              is_within "$1" "$2" gtid_current_pos
              runs "$2" || fail "$2 does not replicate from $1"
              agree "CHECKSUM TABLE $TABLE" || fail "$TABLE differs between $1 and $2"
            }
            promote() {
              replicates "$2" "$1" || fail "$2 is not a replica of $1; an earlier attempt may have promoted it"
              # RESET would discard what the replica has received but not yet applied.
              [ "$(status "$2" Slave_SQL_Running)" = Yes ] || [ "$(status "$2" Slave_IO_Running)" = No ] ||
                fail "the SQL thread of $2 is stopped; start it"
              sql "$2" 'STOP SLAVE IO_THREAD'
              received=$(status "$2" Gtid_IO_Pos)
              [ -n "$received" ] || fail "$2 reports no replication position"
              reach "$2" "$received"
              # After a RESET MASTER, the numbering would start again. The SET waits for a backup's lock, so avoid it.
              [ "$(sql "$2" 'STOP SLAVE; SELECT @@gtid_binlog_pos = @@gtid_current_pos')" = 1 ] ||
                sql "$2" 'STOP SLAVE; SET GLOBAL gtid_slave_pos = @@gtid_current_pos'
              sql "$2" 'RESET SLAVE ALL; SET GLOBAL read_only = 0'
            }
            follow() {
              # A restart lifts the fence.
              sql "$1" 'SET GLOBAL read_only = 1'
              is_within "$1" "$2"
              sql "$1" "STOP SLAVE; SET GLOBAL gtid_slave_pos = @@gtid_current_pos; SET sql_mode = '';
                CHANGE MASTER TO MASTER_HOST = '$(quote "$2")', MASTER_USER = '$(quote "$DB_USER")',
                MASTER_PASSWORD = '$(quote "$MYSQL_PWD")', MASTER_USE_GTID = slave_pos; START SLAVE" 2> /dev/null ||
                fail "$1 refused to replicate from $2; the error is hidden because it can quote the password"
              await "$1" "$2"
            }
            await() {
              for attempt in $(seq 30); do
                sleep 1
                ! runs "$1" || return 0
              done
              fail "$1 does not replicate from $2: $(status "$1" Last_IO_Error)"
            }
            unfence() {
              replicates "$2" "$1" || [ "$(sql "$2" 'SELECT @@read_only + 0')" = 1 ] || fail "$2 is not read-only"
              sql "$1" 'SET GLOBAL read_only = 0'
            }
            switch_back() {
              # The promotion did not happen, or an earlier revert has undone it.
              if replicates "$2" "$1"; then
                sql "$2" 'START SLAVE'
                # A broken replica must not keep the primary fenced.
                [ "$(sql "$1" 'SELECT @@read_only + 0')" = 1 ] || await "$2" "$1"
                return
              fi
              check "$2" "$1"
              [ "$(status "$1" Using_Gtid)" = Slave_Pos ] || fail "$1 needs MASTER_USE_GTID = slave_pos"
              may_lead "$1" "$2"
              # An earlier revert may have stopped the threads after its fence.
              [ "$(sql "$2" 'SELECT @@read_only + 0')" = 0 ] || sql "$1" 'START SLAVE'
              await "$1" "$2"
              fence "$2" "$1"; promote "$2" "$1"; follow "$2" "$1"
            }
            ping() { sql "$1" 'DO 0'; }
            "$STEP" "$PRIMARY" "$REPLICA"
    - name: fence
      type: Job
      emergency: { timeout: 30s, retryLimit: 0, tolerateFailure: true, catchUp: true }
      # Drover cannot probe this server, but the rollback of promote fails unless it is back as a replica.
      accept: [TargetGivenUp]
      secrets: *secrets
      job:
        namespace: storefront
        script:
          image: '{{ .params.image }}'
          command: [env, STEP=fence, sh, -eu]
          env: *env
          source: *source
      rollback:
        secrets: *secrets
        job:
          namespace: storefront
          script:
            image: '{{ .params.image }}'
            command: [env, STEP=unfence, sh, -eu]
            env: *env
            source: *source
    - name: promote
      type: Job
      secrets: *secrets
      job:
        namespace: storefront
        script:
          image: '{{ .params.image }}'
          command: [env, STEP=promote, sh, -eu]
          env: *env
          source: *source
      rollback:
        secrets: *secrets
        job:
          namespace: storefront
          script:
            image: '{{ .params.image }}'
            command: [env, STEP=switch_back, sh, -eu]
            env: *env
            source: *source
    - name: follow
      type: Job
      when: phases.fence == "Succeeded"
      emergency: { timeout: 30s, retryLimit: 0, tolerateFailure: true }
      accept: [TargetGivenUp]
      secrets: *secrets
      job:
        namespace: storefront
        script:
          image: '{{ .params.image }}'
          command: [env, STEP=follow, sh, -eu]
          env: *env
          source: *source
      # The rollback of promote needs this replication, and ends it.
      rollback:
        secrets: *secrets
        job:
          namespace: storefront
          script:
            image: '{{ .params.image }}'
            command: [env, STEP=ping, sh, -eu]
            env: *env
            source: *source
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: mariadb, namespace: storefront }
spec:
  description: Promotes a MariaDB replica with a script.
  serviceAccountName: mariadb-dr
  globalParams:
    - { name: primary, value: mariadb-a }
    - { name: replica, value: mariadb-b }
    - { name: checkTable, value: shop.orders }
  stages:
    - name: switch
      workflows:
        - workflowRef: { name: mariadb }
