//! Cells of tables that a spreadsheet may open. It would run a cell that begins like a formula, also between quotes, so such a
//! cell gets an apostrophe in front. A cell that only looks guarded gets one too, so the guard can always be taken off again.

fn needs_guard(cell: &str) -> bool {
    cell.trim_start_matches('\'').trim_start().starts_with(['=', '+', '-', '@'])
}

/// The cell as it is written into a table.
#[must_use]
pub fn guard_cell(cell: &str) -> String {
    if needs_guard(cell) { format!("'{cell}") } else { cell.to_owned() }
}

/// The cell as it was before [`guard_cell`].
pub(super) fn unguard_cell(cell: &str) -> String {
    cell.strip_prefix('\'').filter(|rest| needs_guard(rest)).unwrap_or(cell).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_guarded_cell_is_a_formula_and_each_comes_back() {
        for cell in ["=1+1", " +55 11", "\t-2", "@A1", "'=1", "''@", "'aspas'", "D'Ávila", "a=b", ""] {
            let guarded = guard_cell(cell);
            assert!(!guarded.trim_start().starts_with(['=', '+', '-', '@']), "{guarded}");
            assert_eq!(unguard_cell(&guarded), cell);
        }
        assert_eq!(unguard_cell("=1+1"), "=1+1");
    }
}
