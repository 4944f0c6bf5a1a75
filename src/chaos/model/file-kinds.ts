/** Tells the input of `run` from that of `test` by its top-level keys, even if it is not valid. */
export function kindOfTestFile(text: string): 'scenario' | 'application' | undefined {
  const [hasSteps, hasApp] = [/^(?:steps|resource):/m.test(text), /^app:/m.test(text)];
  if (hasSteps === hasApp) return undefined;
  return hasApp ? 'application' : 'scenario';
}
