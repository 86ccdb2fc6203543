// What of a JSON value does not fit the server's own description of it: the part of JSON Schema that
// /v1/openapi.json uses.

export interface Schema {
  $ref?: string;
  type?: string | string[];
  enum?: unknown[];
  oneOf?: Schema[];
  properties?: Record<string, Schema>;
  additionalProperties?: boolean | Schema;
  items?: Schema;
  pattern?: string;
  minimum?: number;
  maximum?: number;
  maxLength?: number;
}
export type Schemas = Record<string, Schema>;

const TYPE_NAMES: Record<string, string> = {
  string: 'a string',
  integer: 'an integer',
  number: 'a number',
  boolean: 'true or false',
  object: 'an object: { … }',
  array: 'an array: [ … ]',
};

function isOfType(value: unknown, type: string): boolean {
  if (type === 'null') return value === null;
  if (type === 'array') return Array.isArray(value);
  if (type === 'object') return value !== null && typeof value === 'object' && !Array.isArray(value);
  return type === 'integer' ? Number.isInteger(value) : typeof value === type;
}

function rangeFault(value: unknown, { minimum = -Infinity, maximum = Infinity, ...schema }: Schema) {
  if (typeof value === 'number' && value < minimum) return `must be at least ${minimum}`;
  if (typeof value === 'number' && value > maximum) return `must be at most ${maximum}`;
  if (typeof value !== 'string') return '';
  if (schema.maxLength && value.length > schema.maxLength)
    return `must be at most ${schema.maxLength} characters long`;
  return schema.pattern && !new RegExp(schema.pattern, 'u').test(value) ? `cannot be "${value}"` : '';
}

/** A line for each fault, which begins with where it is. */
export function findFaults(value: unknown, given: Schema, schemas: Schemas, path = ''): string[] {
  const schema = given.$ref ? (schemas[given.$ref.split('/').at(-1)!] ?? {}) : given;
  const fault = (text: string) => [`${path || 'The value'} ${text}`];
  if (schema.oneOf) {
    const tries = schema.oneOf.map((one) => findFaults(value, one, schemas, path));
    return tries.some((faults) => faults.length === 0) ? [] : tries[0]!;
  }
  const types = [schema.type ?? []].flat();
  if (types.length > 0 && !types.some((type) => isOfType(value, type)))
    return fault(`must be ${TYPE_NAMES[types[0]!]}`);
  if (schema.enum && !schema.enum.includes(value))
    return fault(`must be one of ${schema.enum.filter((one) => one !== '').join(', ')}`);
  const range = rangeFault(value, schema);
  if (range) return fault(range);
  if (Array.isArray(value))
    return value.flatMap((item, i) => findFaults(item, schema.items ?? {}, schemas, `${path}[${i}]`));
  if (value === null || typeof value !== 'object') return [];
  return Object.entries(value).flatMap(([name, member]) => {
    const place = path ? `${path}.${name}` : name;
    const known = schema.properties?.[name] ?? schema.additionalProperties;
    if (known === false) return [`${place} is an unknown field`];
    return typeof known === 'object' ? findFaults(member, known, schemas, place) : [];
  });
}

/** The server passes over members that it does not know: mostly a slip of the hand. */
export function findJobFaults(job: object, schemas: Schemas): string[] {
  const { JobDefinition: written, Job: computed } = schemas;
  if (!written?.properties) return [];
  const unknown = Object.keys(job).filter(
    (name) => !(name in written.properties!) && !(name in (computed?.properties ?? {})),
  );
  return [
    ...unknown.map((name) => `${name} is an unknown field and will be ignored`),
    ...findFaults(job, written, schemas),
  ];
}
