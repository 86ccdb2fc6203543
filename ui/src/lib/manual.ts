// Links to the manual, which the server of this page also serves. A section is named by its source file and
// heading, as in 'docs/jobs.md#retries'. Write the name as one string literal, so that tests/docs/links.py can
// check that the section exists.

export const manualHref = (section: string) => `../${section.replace('.md', '.html')}`;

/** The section that says what to do about a finding. */
export const findingSection = (code: string) => `docs/operations/troubleshooting.md#${code}`;
