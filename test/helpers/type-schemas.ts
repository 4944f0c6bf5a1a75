/** Turns the types in src/, with their doc comments, into the JSON Schema of their serialized values. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

export interface Schema {
  readonly description?: string;
  readonly $ref?: string;
  readonly type?: string;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema;
}

const src = fileURLToPath(new URL('../../src/', import.meta.url));

/** The functions that build JSON declare such a result. Without it, the compiler infers their fields. */
const looseResult = /\): (?:object|Readonly<Record<string, readonly string\[\]>>) \{/g;

function loadProgram(): ts.Program {
  const config: unknown = JSON.parse(readFileSync(`${src}../tsconfig.json`, 'utf8'));
  const { options, fileNames } = ts.parseJsonConfigFileContent(config, ts.sys, `${src}..`);
  const host = ts.createCompilerHost(options, true);
  host.readFile = (path) => {
    const text = ts.sys.readFile(path);
    return path.startsWith(src) ? text?.replaceAll(looseResult, ') {') : text;
  };
  return ts.createProgram(fileNames, options, host);
}

const program = loadProgram();
const checker = program.getTypeChecker();

function nodesOf(file: string): readonly ts.Node[] {
  const nodes: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    nodes.push(node);
    node.forEachChild(visit);
  };
  const source = program.getSourceFile(src + file);
  if (source === undefined) throw new Error(`there is no src/${file}`);
  visit(source);
  return nodes;
}

/** The type of the first type, variable, parameter or property with this name. For a function, that of its result. */
export function typeNamed(file: string, name: string): ts.Type {
  const node = nodesOf(file).find(
    (one) =>
      (ts.isInterfaceDeclaration(one) ||
        ts.isTypeAliasDeclaration(one) ||
        ts.isFunctionDeclaration(one) ||
        ts.isVariableDeclaration(one) ||
        ts.isParameter(one) ||
        ts.isPropertySignature(one) ||
        ts.isPropertyAssignment(one)) &&
      one.name?.getText() === name,
  );
  if (node === undefined) throw new Error(`src/${file} declares no ${name}`);
  const type = checker.getTypeAtLocation(node);
  return type.getCallSignatures()[0]?.getReturnType() ?? type;
}

/** The type of the first argument in each call of a function. */
export function typesPassed(file: string, callee: string): readonly ts.Type[] {
  const types = nodesOf(file)
    .filter((node) => ts.isCallExpression(node) && node.expression.getText() === callee)
    .flatMap((call) => (call as ts.CallExpression).arguments.slice(0, 1))
    .map((argument) => checker.getTypeAtLocation(argument));
  if (types.length === 0) throw new Error(`src/${file} does not call ${callee}`);
  return types;
}

/** A field such as `state: lock.state` has the comment of the field that it copies. */
function commentOf(symbol: ts.Symbol | undefined): string {
  const own = ts.displayPartsToString(symbol?.getDocumentationComment(checker));
  const declaration = symbol?.declarations?.[0];
  if (own !== '' || declaration === undefined || !ts.isPropertyAssignment(declaration))
    return own.replace(/\s+/g, ' ');
  const { initializer } = declaration;
  return ts.isPropertyAccessExpression(initializer)
    ? commentOf(checker.getSymbolAtLocation(initializer))
    : '';
}

const described = (description: string, schema: Schema): Schema =>
  description === '' ? schema : { description, ...schema };

const membersOf = (type: ts.Type): readonly ts.Type[] => (type.isUnion() ? type.types : [type]);

/** `JSON.stringify` leaves out a field with such a value. */
const isOmitted = (type: ts.Type): boolean =>
  (type.flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Never)) !== 0 ||
  type.getCallSignatures().length > 0;

function scalarOf(type: ts.Type): Schema | undefined {
  if (type.isStringLiteral() || type.isNumberLiteral()) return { enum: [type.value] };
  const parts = type.isIntersection() ? type.types : [type];
  const is = (flags: ts.TypeFlags): boolean => parts.some((one) => one.flags & flags);
  if (is(ts.TypeFlags.BooleanLiteral)) return { enum: [checker.typeToString(type) === 'true'] };
  if (is(ts.TypeFlags.StringLike | ts.TypeFlags.BigIntLike) || type.getSymbol()?.name === 'Date')
    return { type: 'string' };
  if (is(ts.TypeFlags.NumberLike)) return { type: 'number' };
  if (is(ts.TypeFlags.Null)) return { type: 'null' };
  return is(ts.TypeFlags.Unknown | ts.TypeFlags.Any) ? {} : undefined;
}

export function anyOf(schemas: readonly Schema[]): Schema {
  const values = [...new Set(schemas.flatMap((one) => one.enum ?? []))].sort();
  const isBoolean = values.length === 2 && values.includes(true) && values.includes(false);
  const literals = isBoolean ? { type: 'boolean' } : { enum: values };
  const others = schemas.filter((one) => one.enum === undefined);
  // The compiler orders a union by the time at which it first met each member.
  const texts = [...new Set(others.map((one) => JSON.stringify(one)))].sort();
  const all = [
    ...(values.length === 0 ? [] : [literals]),
    ...texts.map((text) => JSON.parse(text) as Schema),
  ];
  const [only] = all;
  return only !== undefined && all.length === 1 ? only : { anyOf: all };
}

/** An object with the fields of all these objects. A later field replaces an earlier one. */
export function joined(...objects: readonly Schema[]): Schema {
  const properties = Object.fromEntries(
    objects.flatMap((one) => Object.entries(one.properties ?? {})),
  );
  const required = [...new Set(objects.flatMap((one) => one.required ?? []))];
  return { type: 'object', properties, required };
}

/** Builds the schemas of one file, which share its `definitions`. */
export class SchemaBuilder {
  readonly definitions: Record<string, Schema> = {};
  readonly #names = new Map<ts.Type, string>();

  /** Refers to the definition of a named object or union, and describes any other type in place. */
  schemaOf(type: ts.Type): Schema {
    const present = membersOf(type).some(({ flags }) => flags & ts.TypeFlags.Null)
      ? type
      : checker.getNonNullableType(type);
    const symbol = present.aliasSymbol ?? present.getSymbol();
    const isNamed =
      symbol?.declarations?.some(
        (node) =>
          (ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node)) &&
          node.typeParameters === undefined &&
          node.getSourceFile().fileName.startsWith(src),
      ) === true;
    if (!isNamed) return this.inline(type);
    let name = this.#names.get(present);
    if (name === undefined) {
      const namesakes = [...this.#names.values()].filter(
        (one) => one.replace(/_\d+$/, '') === symbol.name,
      );
      name = namesakes.length === 0 ? symbol.name : `${symbol.name}_${namesakes.length + 1}`;
      this.#names.set(present, name);
      this.definitions[name] = described(commentOf(symbol), this.inline(present));
    }
    return { $ref: `#/definitions/${name}` };
  }

  inline(type: ts.Type): Schema {
    if (type.isUnion())
      return anyOf(type.types.filter((one) => !isOmitted(one)).map((one) => this.schemaOf(one)));
    const scalar = scalarOf(type);
    if (scalar !== undefined) return scalar;
    const item = checker.isArrayLikeType(type) ? type.getNumberIndexType() : undefined;
    if (item === undefined) return this.#objectOf(type);
    return isOmitted(item) ? { type: 'array' } : { type: 'array', items: this.schemaOf(item) };
  }

  #objectOf(type: ts.Type): Schema {
    const properties: Record<string, Schema> = {};
    const required: string[] = [];
    const symbols = type.getProperties().toSorted((a, b) => (a.name < b.name ? -1 : 1));
    for (const symbol of symbols.filter(({ name }) => !name.startsWith('__@'))) {
      const value = checker.getTypeOfSymbol(symbol);
      if (membersOf(value).every(isOmitted)) continue;
      properties[symbol.name] = described(commentOf(symbol), this.schemaOf(value));
      const isOptional = (symbol.flags & ts.SymbolFlags.Optional) !== 0;
      const isUnknown = (value.flags & ts.TypeFlags.Unknown) !== 0;
      if (!isOptional && !isUnknown && !membersOf(value).some(isOmitted))
        required.push(symbol.name);
    }
    const others = type.getStringIndexType();
    return {
      type: 'object',
      ...(symbols.length > 0 && { properties }),
      ...(required.length > 0 && { required }),
      ...(others !== undefined && { additionalProperties: this.schemaOf(others) }),
    };
  }
}
