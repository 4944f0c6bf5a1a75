import { expect, test } from 'vitest';
import { readYaml } from '../../../../../src/base/platform/files/yaml-source.ts';

const read = (text: string) => readYaml(text, 'file.yaml', { code: 'bad', consequence: '' }).value;

test('a YAML file with old Mac line ends is not taken for one long comment', () => {
  expect(() => read('# A comment\rversion: 1\r')).toThrow('carriage return');
  expect(read('# A comment\r\nversion: 1\r\n')).toEqual({ version: 1 });
  expect(read('# A comment\r\n')).toBeNull();
});
