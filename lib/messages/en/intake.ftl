intake-corrections-bad-date-order = the order of dates is not known; write day or month
intake-corrections-unknown-status = the status is not known; write booked, confirmed, arrived, fulfilled, cancelled or noshow
intake-corrections-unknown-meaning = the meaning is not known; write one such as name, cpf or birth_date, or keep
intake-corrections-unknown-kind = the kind is not known; write patients, practitioners, agenda, records, files or ignore
intake-corrections-unknown-key = the key is not known; write kind, dates, duration, columns, statuses, notes or struck; the last two take “import” or “ignore”
