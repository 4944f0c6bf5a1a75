/** What one `serial` invariant contributes to the verdict of a trial. */
import { listOf } from '../../base/domain/amount.ts';
import { isUnder } from '../../chaos/model/app-faults.ts';
import type { AppProblem } from '../../chaos/model/app-report.ts';
import { guessedNames, withoutGuesses, type SerialRule } from '../record/result.ts';
import type { TrialFacts } from '../record/trial.ts';
import { hasFault, staleWorkers } from './actual-fault.ts';
import type { Reveal } from './differences.ts';
import { incomparableKeys, keyNames, spacedRunsFor } from './expired-keys.ts';
import { asAdded } from './added-serial.ts';
import { attemptColumns } from './attempt-columns.ts';
import { addToRule } from './serial-advice.ts';
import { runLogs } from './run-logs.ts';
import type { InvariantJudgement } from './invariant-judgement.ts';
import { notIgnored } from './tables.ts';
import { endedWritingSession } from './interruptions.ts';
import type { Reference } from './reference.ts';
import {
  responseFields,
  serialViolation,
  undecidedProblem,
  unlistedProblem,
} from './serial-findings.ts';
import { judgeSerial, SerialCheck } from './serial.ts';
import { tokenCopies } from './token-copies.ts';

export function judgeRule(
  rule: SerialRule,
  facts: TrialFacts,
  reference: Reference,
  reveal: Reveal,
): InvariantJudgement {
  const { result, oneProcess, fault } = facts;
  if (result?.changes === undefined || !reference.seesWork(rule.ignore)) return {};
  const lockKeys = [result, ...reference.baseline.runs]
    .flatMap(({ changes = [] }) => changes)
    .filter(({ mayBeData }) => mayBeData);
  const stale = staleWorkers(facts);
  const trial = { result, oneProcess, hasFault: hasFault(facts), stale, lockKeys };
  const compare = (): InvariantJudgement =>
    compareAsListed(new SerialCheck(rule, trial, reference), facts, reveal);
  if (rule.isAdded === true) return asAdded(rule, compare());
  if (isUnder(rule, endedWritingSession(facts) ? 'crash' : fault)) return compare();
  if (facts.needsSerialData !== true) return {};
  const compared = compare();
  return compared.violation ? { problem: uncheckedDifference(rule, fault) } : compared;
}

function uncheckedDifference({ name, under }: SerialRule, fault: string): AppProblem {
  return {
    code: 'invariant-unchecked',
    message: `${fault} left other data than any serial run, and no invariant says whether that is acceptable`,
    hint: `Add an invariant that must be satisfied after this fault, or set in ${name}: under: [${[...under, fault].join(', ')}]`,
  };
}

/**
 * Only the file can excuse a difference. A likely token, copy, counter or log only spares the trial a violation.
 * @param check its rule ignores the likely tokens and counters
 */
function compareAsListed(
  check: SerialCheck,
  facts: TrialFacts,
  reveal: Reveal,
): InvariantJudgement {
  const { rule, trial, reference } = check;
  const listed = withoutGuesses(rule);
  const without = (names: readonly string[]): InvariantJudgement => {
    const own = { ...listed, ignore: [...listed.ignore, ...names] };
    return compareLikeWithLike(new SerialCheck(own, trial, reference), facts, reveal);
  };
  const strict = without([]);
  if (!differs(strict)) return strict;
  const guessed = [...new Set([...guessedNames(rule), ...keyNames(trial.lockKeys)])];
  const lenient = guessed.length === 0 ? strict : without(guessed);
  const logs = differs(lenient)
    ? [...keyNames(runLogs(facts, reference)), ...attemptColumns(facts, reference)]
    : [];
  const copies = differs(lenient) ? tokenCopies(check) : [];
  const ofTrial = [...new Set([...logs, ...copies])];
  // What holds all of the program's work is neither a log nor a copy.
  const isWork = ofTrial.length === 0 || !reference.seesWork([...rule.ignore, ...ofTrial]);
  const all = isWork ? guessed : [...guessed, ...ofTrial];
  const rest = isWork ? lenient : without(all);
  if (differs(rest)) return rest;
  const needed = all.filter((name) => differs(without(all.filter((one) => one !== name))));
  const problem = unlistedProblem(check, needed.length > 0 ? needed : all, copies);
  return { problem, undecided: rule.name };
}

function differs({ violation, problem }: InvariantJudgement): boolean {
  return (violation ?? problem) !== undefined;
}

/** A key that the server has reported as expired may differ. All other data must equal a serial run. */
function compareLikeWithLike(
  check: SerialCheck,
  facts: TrialFacts,
  reveal: Reveal,
): InvariantJudgement {
  const { rule, trial, reference } = check;
  const whole = compareWithSerial(check, facts, reveal);
  const expired = differs(whole) ? incomparableKeys(trial.result, reference) : [];
  if (expired.length === 0)
    return whole.violation === undefined ? whole : compareWithSpaced(check, whole, facts, reveal);
  const rest = new SerialCheck(rule, { ...trial, leftOut: expired }, reference);
  const compared = compareWithSerial(rest, facts, reveal);
  if (compared.violation !== undefined) return compareWithSpaced(rest, compared, facts, reveal);
  const warning = `${rule.name} left out ${listOf(keyNames(expired))}, which had expired. If that is expected, as for a cache, no action is needed`;
  return rest.seesWork
    ? { ...compared, warning: [compared.warning ?? [], warning].flat() }
    : { warning };
}

/**
 * After a cooldown, a program rightly does its work again. A "done" marker that expires too soon
 * looks the same, so only the file can say which a key is.
 * @param violated the result without the serial runs that waited for the expiry
 */
function compareWithSpaced(
  { rule, trial, reference }: SerialCheck,
  violated: InvariantJudgement,
  facts: TrialFacts,
  reveal: Reveal,
): InvariantJudgement {
  const spacedRuns = spacedRunsFor(trial.result, reference);
  if (spacedRuns.length === 0) return violated;
  const check = new SerialCheck(rule, { ...trial, spacedRuns }, reference);
  const compared = compareWithSerial(check, facts, reveal);
  if (compared.violation !== undefined) return violated;
  if (compared.problem !== undefined) return compared;
  const expired = spacedRuns.flatMap(({ afterExpiryOf = [] }) => afterExpiryOf);
  const keys = keyNames(expired);
  const isUndeclared = notIgnored(rule.cooldowns ?? []);
  if (keys.length > 0 && expired.every((key) => isUndeclared(key))) {
    const claim = `the work may happen again once ${listOf(keys)} has expired`;
    const hint = `If it may not, the key expires too soon. If it may, ${addToRule(rule, `cooldowns: ${JSON.stringify(keys)}`)}`;
    return { violation: violated.violation, guess: { claim, hint } };
  }
  const wait = keys.length > 0 ? `${listOf(keys)} had expired` : 'the length of a pause';
  const warning = `${rule.name} matched only a serial run whose second operation began after ${wait}. It does not check the time between the writes`;
  return { ...compared, warning: [compared.warning ?? [], warning].flat() };
}

function compareWithSerial(
  check: SerialCheck,
  facts: TrialFacts,
  reveal: Reveal,
): InvariantJudgement {
  const { rule } = check;
  const verdict = judgeSerial(check);
  const checked = rule.name;
  if (verdict.result === 'held') return { checked };
  const { closest } = verdict;
  if (verdict.result === 'undecided')
    return { problem: undecidedProblem(rule, closest), undecided: rule.name };
  if (verdict.result === 'only-bodies') {
    const warning = `${listOf(responseFields(closest))} differed from every serial run. To make that a violation, ${addToRule(rule, 'bodies: true')}`;
    return { checked, warning };
  }
  const violation = serialViolation(check, closest, reveal);
  const requestsMs = facts.requests
    .filter(({ channel, text }) =>
      closest.rows.some(({ table }) => table.channel === channel && table.name === text),
    )
    .map(({ repliedMs }) => repliedMs);
  return { checked, violation: requestsMs.length > 0 ? { ...violation, requestsMs } : violation };
}
