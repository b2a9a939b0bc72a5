/** Statements for resource units, which give the size of a pool on each server. */
import type { Context } from '../context.js';
import { reject, rejectUnless } from '../errors.js';
import type { Cluster, Unit, UnitSize } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar } from '../sql/statement.js';
import { GIB, parseSize } from '../sql/values.js';
import { defineSysStatement } from './define.js';

type UnitArgs = { name: string; unit: Partial<UnitSize> };

/** The double that is nearest to INT64_MAX. */
export const UNLIMITED_IOPS = 2 ** 63;

export const requireUnit = ({ units }: Cluster, name: string): Unit =>
  units.get(name) ?? reject('UnitNotFound', `resource unit '${name}' not exist`);

const isInUse = ({ pools }: Cluster, unit: Unit): boolean =>
  [...pools.values()].some((pool) => pool.unit === unit);

export function withUnitDefaults(given: Partial<UnitSize>): UnitSize {
  const { maxCpu = 0, minCpu = maxCpu, memory = 0, logDisk = 3 * memory, maxIops, minIops } = given;
  return {
    maxCpu,
    minCpu,
    memory,
    logDisk,
    maxIops: maxIops ?? minIops ?? UNLIMITED_IOPS,
    minIops: minIops ?? maxIops ?? UNLIMITED_IOPS,
    iopsWeight: given.iopsWeight ?? ((maxIops ?? minIops) === undefined ? Math.floor(minCpu) : 0),
  };
}

/** A unit of any size can be defined. It must fit on a server only when a pool uses it. */
export function checkUnitFits({ maxCpu, memory }: UnitSize): void {
  rejectUnless(
    maxCpu <= 16 && memory <= 64 * GIB,
    'UnitTooLarge',
    `resource not enough to hold a unit of ${maxCpu} CPUs and ${memory / GIB} GiB; the maximum is 16 CPUs and 64 GiB`,
  );
}

function checkSize({ parameters }: Cluster, size: UnitSize, previous?: UnitSize): void {
  const minimums: [keyof UnitSize, string, number][] = [
    ['maxCpu', 'MAX_CPU', 1],
    ['minCpu', 'MIN_CPU', 1],
    ['memory', 'MEMORY_SIZE', Number(parameters.get('__min_full_resource_pool_memory'))],
    ['logDisk', 'LOG_DISK_SIZE', 2 * GIB],
    ['maxIops', 'MAX_IOPS', 1024],
    ['minIops', 'MIN_IOPS', 1024],
    ['iopsWeight', 'IOPS_WEIGHT', 0],
  ];
  for (const [field, option, minimum] of minimums)
    if (size[field] !== previous?.[field])
      rejectUnless(
        size[field] >= minimum,
        'UnitTooSmall',
        `invalid ${option} value, min value is ${minimum}`,
      );
  rejectUnless(
    size.minCpu <= size.maxCpu,
    'InvalidUnit',
    'invalid resource unit, MIN_CPU is greater than MAX_CPU',
  );
  rejectUnless(
    size.minIops <= size.maxIops,
    'InvalidUnit',
    'invalid resource unit, MIN_IOPS is greater than MAX_IOPS',
  );
}

function createUnit({ cluster }: Context, { name, unit }: UnitArgs): void {
  rejectUnless(!cluster.units.has(name), 'UnitExists', `resource unit '${name}' already exist`);
  const size = withUnitDefaults(unit);
  checkSize(cluster, size);
  cluster.units.set(name, { id: ++cluster.lastIds.unit, name, ...size });
}

/** Options that the statement omits keep their values, even if those were computed defaults. */
function alterUnit({ cluster }: Context, { name, unit: change }: UnitArgs): void {
  const unit = requireUnit(cluster, name);
  const size = { ...unit, ...change };
  checkSize(cluster, size, unit);
  if (isInUse(cluster, unit)) checkUnitFits(size);
  Object.assign(unit, change);
}

function dropUnit({ cluster }: Context, name: string): void {
  rejectUnless(
    !isInUse(cluster, requireUnit(cluster, name)),
    'UnitInUse',
    `resource unit '${name}' is referenced by some resource pool`,
  );
  cluster.units.delete(name);
}

function readUnit(sql: SqlReader): UnitArgs {
  const readNumber = (): number => Number(sql.literal());
  const readSize = (): number => (sql.isNext('string') ? parseSize(sql.string()) : readNumber());
  return {
    name: sql.identifier(),
    unit: sql.options<UnitSize>({
      MAX_CPU: () => ({ maxCpu: readNumber() }),
      MIN_CPU: () => ({ minCpu: readNumber() }),
      MEMORY_SIZE: () => ({ memory: readSize() }),
      LOG_DISK_SIZE: () => ({ logDisk: readSize() }),
      MAX_IOPS: () => ({ maxIops: readNumber() }),
      MIN_IOPS: () => ({ minIops: readNumber() }),
      IOPS_WEIGHT: () => ({ iopsWeight: readNumber() }),
    }),
  };
}

export const UNIT_GRAMMAR: Grammar = {
  'CREATE RESOURCE UNIT'(sql) {
    const mayExist = sql.accept('IF NOT EXISTS');
    return defineSysStatement('create unit', readUnit(sql), (c, args) => {
      if (!mayExist || !c.cluster.units.has(args.name)) createUnit(c, args);
    });
  },
  'ALTER RESOURCE UNIT': (sql) => defineSysStatement('alter pool', readUnit(sql), alterUnit),
  'DROP RESOURCE UNIT'(sql) {
    const mayBeMissing = sql.accept('IF EXISTS');
    return defineSysStatement('drop unit', { name: sql.identifier() }, (c, { name }) => {
      if (!mayBeMissing || c.cluster.units.has(name)) dropUnit(c, name);
    });
  },
};
