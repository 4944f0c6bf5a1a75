/** The servers of a Compose file, in a plan and in a report. */
export interface ComposeReport {
  readonly files: readonly string[];
  /** The services that the copy starts. */
  readonly services: readonly string[];
  readonly deployments: readonly {
    /** `lock`, `resource`, or the name of a dependency. */
    readonly name: string;
    readonly kind: string;
    /** `product` has the version. It is absent in a dry run, which asks no server. */
    readonly servers: readonly {
      readonly name: string;
      readonly role: string;
      readonly product?: string | undefined;
    }[];
  }[];
  readonly notes: readonly string[];
}

export function composeLines({ files, deployments, notes }: ComposeReport): readonly string[] {
  const lines = deployments.map(({ name, kind, servers }) => {
    const products = [...new Set(servers.flatMap(({ product }) => product ?? []))];
    const roles = [...new Set(servers.map(({ role }) => role))].map((role) => {
      const names = servers.filter((one) => one.role === role).map((one) => one.name);
      return servers.length === 1
        ? names.join()
        : `${names.join(', ')} (${role}${names.length > 1 ? 's' : ''})`;
    });
    const what =
      products.length === 0 ? `probably ${kind}` : `${kind} on ${products.join(' and ')}`;
    return `Copy of ${files.join(' and ')}, ${name}: ${what}, with ${roles.join('; ')}`;
  });
  return [...lines, ...notes].map((line) => `${line}.`);
}

/** For a dry run. Ends with a line break, unless it is empty. */
export function composePlanText(report: ComposeReport | undefined): string {
  if (report === undefined) return '';
  const lines = [
    ...composeLines(report),
    `Would start ${report.services.join(', ')}, and ask each what it is.`,
  ];
  return `${lines.join('\n')}\n\n`;
}
