intake-corrections-bad-date-order = the order of dates não existe no Plantão; write day or month
intake-corrections-unknown-status = the status não existe no Plantão; write booked, confirmed, arrived, fulfilled, cancelled or noshow
intake-corrections-unknown-meaning = the meaning não existe no Plantão; write one such as name, cpf or birth_date, or keep
intake-corrections-unknown-kind = tipo não existe no Plantão; write patients, practitioners, agenda, records, files or ignore
intake-corrections-unknown-key = the key não existe no Plantão; write kind, dates, duration, columns, statuses, notes or struck; the last two take “import” or “ignore”
