import js from '@eslint/js';
import tseslint from 'typescript-eslint';

export default tseslint.config(
  { ignores: ['dist', 'build', 'coverage', 'fencepost-runs', 'test/public-software/*/'] },
  js.configs.recommended,
  {
    files: ['**/*.ts'],
    extends: [...tseslint.configs.strictTypeChecked, ...tseslint.configs.stylisticTypeChecked],
    languageOptions: {
      parserOptions: {
        // It includes src/, so the types are computed once.
        project: './test/tsconfig.json',
        tsconfigRootDir: import.meta.dirname,
      },
    },
    rules: {
      '@typescript-eslint/switch-exhaustiveness-check': 'error',
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/dot-notation': ['error', { allowIndexSignaturePropertyAccess: true }],
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_' }],
      'max-lines': ['error', { max: 400 }],
      'max-lines-per-function': ['error', { max: 60, skipComments: true, skipBlankLines: true }],
      complexity: ['error', 12],
      'no-console': 'error',
      'no-empty': ['error', { allowEmptyCatch: false }],
    },
  },
  {
    files: ['test/**/*.ts'],
    rules: {
      'max-lines-per-function': 'off',
      '@typescript-eslint/explicit-module-boundary-types': 'off',
    },
  },
  {
    // The client's transactions take version 0 for "any version": they would delete what is not ours.
    files: ['src/**/zookeeper*', 'src/**/zookeeper*/**'],
    rules: {
      'no-restricted-syntax': ['error', 'CallExpression[callee.property.name="transaction"]'],
    },
  },
  {
    files: ['**/*.js'],
    languageOptions: { globals: { process: 'readonly' } },
  },
  {
    // Programs that `fencepost test` runs.
    files: [
      'scenarios/apps/**/*.js',
      'test/fixtures/apps/**/*.js',
      'test/compat/fixtures/application/*.js',
      'test/libraries/programs/*.js',
    ],
    languageOptions: { globals: { console: 'readonly', fetch: 'readonly' } },
  },
  {
    files: ['test/fixtures/apps/verdicts/**/*.{js,cjs,mjs}'],
    languageOptions: {
      globals: Object.fromEntries(
        ['require', 'module', 'process', 'console', 'crypto', 'fetch', 'URL', 'setInterval'].map(
          (name) => [name, 'readonly'],
        ),
      ),
    },
  },
  {
    // Runs in the browser, inside the report.
    files: ['src/reports/page/*.js'],
    languageOptions: {
      globals: {
        document: 'readonly',
        window: 'readonly',
        placeLabels: 'readonly',
        axisTicks: 'readonly',
      },
    },
  },
);
