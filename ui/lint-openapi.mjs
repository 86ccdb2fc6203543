// Lints the OpenAPI document on standard input with the default rules of `redocly lint`, and prints the
// problems as JSON for tests/integration/interfaces/test_openapi.py. The library is a tenth of that command's size.
import { stdin, stdout } from 'node:process';
import { text } from 'node:stream/consumers';

import { createConfig, lintFromString } from '@redocly/openapi-core';

const config = await createConfig({ extends: ['recommended'] });
const problems = await lintFromString({ source: await text(stdin), config });
stdout.write(JSON.stringify(problems.map((p) => [p.severity, p.ruleId, p.location[0].pointer, p.message])));
