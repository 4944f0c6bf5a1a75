/** One scenario from start to finish on each backend. test:full runs the other scenarios. */
import { describeScenarios } from '../helpers/shipped-scenarios.ts';

const scenarios = ['paused-holder-resumes'];

describeScenarios({ redis: scenarios, etcd: scenarios, zookeeper: scenarios });
