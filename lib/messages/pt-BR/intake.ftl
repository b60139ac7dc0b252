intake-corrections-bad-date-order = a ordem das datas é desconhecida; escreva day ou month
intake-corrections-unknown-status = a situação é desconhecida; escreva booked, confirmed, arrived, fulfilled, cancelled ou noshow
intake-corrections-unknown-meaning = o significado é desconhecido; escreva um como name, cpf ou birth_date, ou então keep
intake-corrections-unknown-kind = o tipo é desconhecido; escreva patients, practitioners, agenda, records, files ou ignore
intake-corrections-unknown-key = a chave é desconhecida; escreva kind, dates, duration, columns, statuses, notes ou struck; as duas últimas aceitam “import” ou “ignore”
