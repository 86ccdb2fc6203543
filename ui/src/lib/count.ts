const format = new Intl.NumberFormat('en'); // toLocaleString makes one anew each time.

/** 12,345 */
export const formatCount = (value: number) => format.format(value);

/** 1 job, 2 jobs */
export const countOf = (value: number, one: string, many: string) =>
  `${formatCount(value)} ${value === 1 ? one : many}`;
