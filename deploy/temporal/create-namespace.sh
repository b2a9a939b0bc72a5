#!/bin/sh
# Creates the Temporal namespace if it does not exist, then exits. The bridge registers its own search attributes. The
# temporal CLI also reads TEMPORAL_ADDRESS and TEMPORAL_NAMESPACE.
set -eu

: "${TEMPORAL_ADDRESS:?}" "${TEMPORAL_NAMESPACE:?}"
attempt=0
until temporal operator cluster health >/dev/null 2>&1; do
  attempt=$((attempt + 1))
  if [ "${attempt}" -ge 60 ]; then
    echo "Temporal at ${TEMPORAL_ADDRESS} is not responding" >&2
    exit 1
  fi
  sleep 1
done

if temporal operator namespace describe --namespace "${TEMPORAL_NAMESPACE}" >/dev/null 2>&1; then
  echo "namespace ${TEMPORAL_NAMESPACE} is there"
else
  temporal operator namespace create --namespace "${TEMPORAL_NAMESPACE}" --retention "${TEMPORAL_RETENTION:-168h}"
fi
