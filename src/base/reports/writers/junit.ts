/** Writes test results as JUnit XML. */
import { withPortablePages } from '../../platform/package-files.ts';
import { escapeXml } from '../../platform/terminal/escape.ts';
import type { CaseResult, TestCase, TestResults, TestSuite } from '../model.ts';

export function writeJunit({ name, suites, tookMs }: TestResults): string {
  const all = suites.flatMap(({ cases }) => cases);
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    // The JUnit schema allows `skipped` on <testsuite>, but not on <testsuites>.
    `<testsuites name="${escapeXml(name)}" ${counts(all)}${time(tookMs)}>`,
    ...suites.flatMap(suiteLines),
    '</testsuites>\n',
  ].join('\n');
}

function suiteLines({ name, cases, tookMs, servers }: TestSuite): readonly string[] {
  return [
    `  <testsuite name="${escapeXml(name)}" ${counts(cases)} skipped="${countOf(cases, 'skipped')}"${time(tookMs)}>`,
    ...(servers === undefined
      ? []
      : [`    <properties><property name="servers" value="${escapeXml(servers)}"/></properties>`]),
    ...cases.map((one) => `    ${caseXml(one, name)}`),
    '  </testsuite>',
  ];
}

function caseXml({ name, className, result }: TestCase, suite: string): string {
  const head = `<testcase classname="${escapeXml(className ?? suite)}" name="${escapeXml(name)}"`;
  return result === undefined ? `${head}/>` : `${head}>${resultXml(result)}</testcase>`;
}

function resultXml({ kind, message, details = [] }: CaseResult): string {
  const head = `<${kind} message="${escapeXml(withPortablePages(message))}"`;
  const body = escapeXml(withPortablePages(details.join('\n')));
  return kind === 'skipped' ? `${head}/>` : `${head}>${body}</${kind}>`;
}

function counts(cases: readonly TestCase[]): string {
  return `tests="${cases.length}" failures="${countOf(cases, 'failure')}" errors="${countOf(cases, 'error')}"`;
}

function countOf(cases: readonly TestCase[], kind: CaseResult['kind']): number {
  return cases.filter(({ result }) => result?.kind === kind).length;
}

function time(ms: number | undefined): string {
  return ms === undefined ? '' : ` time="${(ms / 1000).toFixed(3)}"`;
}
