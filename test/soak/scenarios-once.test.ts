/**
 * Runs built-in scenarios with a SQL lock or no lock, and paused-holder-resumes on every Redis
 * topology. scenarios.test.ts covers the rest.
 */
import { describeScenarios } from '../helpers/shipped-scenarios.ts';

describeScenarios({
  sql: ['paused-holder-resumes', 'requests-cut', 'check-then-delete'],
  'redis-sentinel': ['paused-holder-resumes'],
  'redis-cluster/redis-wait-fenced': ['paused-holder-resumes'],
  'redis-wait-fenced': ['paused-holder-resumes'],
  redlock: ['paused-holder-resumes'],
  none: ['paused-holder-resumes', 'batch-half-done'],
});
