/** The guards that refuse a short release plan, in the order in which it prints them. */
export function refusingGuards(plan: string): readonly string[] {
  return [...plan.matchAll(/REFUSED:.*?\(guards?\s+([^)]+)\)/gs)].flatMap(([, names = '']) =>
    names.split(/,\s+/),
  );
}
