/** The scenarios whose longest turn grows, each with the most steps that it may take per row of the larger size. */
export const stepsPerRowMax: Readonly<Record<string, number>> = {};
