// eslint.config.mjs - ESLint's recommended rules; suite.mk copies this beside the packages.

import js from '@eslint/js';
import globals from 'globals';

export default [js.configs.recommended, {languageOptions: {globals: globals.nodeBuiltin}}];
