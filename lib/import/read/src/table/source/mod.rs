//! Reads CSV files and the sheets of workbooks as rows of text cells.

pub(super) mod cells;
pub(super) mod csv_file;
pub(super) mod rows;
pub(super) mod workbook;
