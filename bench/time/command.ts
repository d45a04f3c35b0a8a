import { formatTable } from '../../src/commands/terminal/table.ts';
import type { Table } from '../planner/tables.ts';

/** Runs a command. Wrong arguments and unusable files end it with their message and the exit code 2. */
export async function runCommand(command: () => Promise<void>): Promise<void> {
  try {
    await command();
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    console.error(error.message);
    process.exitCode = 2;
  }
}

export function print({ columns, rows }: Table): void {
  for (const line of formatTable(columns, rows)) console.log(line);
}
