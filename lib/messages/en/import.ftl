import-column = column “{ $title }”
import-see-other = see { $other }
import-at-most = the limit is { $max }
import-known-units = units: { $names }
import-and-more = and { $count } more
import-examining = examining
import-time-left = left:
import-files-read = Files that were read:
import-file-read = { $name }: { $format }; items: { $entries }
import-files-of-format = { $format } files: { $count }
import-columns-found = columns found: { $titles }
import-rows-wait = Bookings that the source may have cancelled, and that the import left unchanged: { $count } → answer the question above with --columns
import-kept = only kept
import-columns-of-unread = Columns of { $file }, which was not read:
import-only-kept = stored without being interpreted: { $titles }
import-how-to-match = If a column was misunderstood, print a file with --print-columns, correct it, and give it to --columns.
import-files-ignored = Not read ({ $why }): { $names }
import-passed-over = FHIR resources that are about no patient, and stay out: { $count }
import-blocks = Bookings that only block a time slot, without a patient: { $count }
import-awaiting-clinician = Records that wait for a clinician on the page Importar, unless the chart has them: { $count }
import-new-names = Names that would be registered:
import-new-places = New professionals, rooms and units:
import-block-reasons = Titles that would become blocked time slots:
import-stored-in-doubt = Items that an earlier import has stored, and that an import would now hold back or read differently: { $count }. Check each, and withdraw what is wrong.
import-stored-item = { $place }: { $id }, of patient { $patient } (PLT-{ $code })
import-encaixes = Bookings that go in as an encaixe (overbooking): { $count }
import-images-without-consent = Images without a registered consent, which serve only for treatment: { $count }
import-patients-from-agenda = Patients whom only an agenda names, and whose registration staff must complete: { $count }
import-of-erased-patients = Lines and files of erased or hidden patients, which stay out: { $count }. If plantao todo names hidden patients, wait for the decision and import again. If not, erase them in the source too.
import-erased-places = {"  "}The first of them: { $places }
import-set-aside = Values that are set aside (the rest of their line goes in): { $count }
import-problems = Lines and files that need attention: { $count }
import-problems-of-proof = Problems of the check:
import-duplicates = Probable duplicates: { $count }. Both go in; if they are one person, merge them: plantao patient merge
import-held = Patients who wait for your decision: { $count }
import-held-patient = { $key } may be the cluster's patient { $id }
import-if-same = same person:  { $command }
import-if-other = other person: { $command }
import-more-held = and { $count } more: -o json lists their keys, and one command takes many decisions
import-ask-to-decide = Compare each with the registered patient and decide now? [y/N]
import-held-title = { $number } of { $count }: { $key }
import-ask-decision = {"["}same] person, [other] person, [stop] here, or Enter to skip:
import-importing-again = Decisions: { $count }. Importing again.
import-how-to-get-refused = To get the refused rows as a table, each with its reason, repeat with --refused DIR.
import-refused-written = Rows to correct and import again: { $rows }, in { $path }
import-refused-listed = Problems outside tables: { $count }, in { $path }
import-refused-list-title = Lines and files that the import did not take. Correct them in the source, and import again.
import-unexplained = The line was not written, or there was no answer. Import again.
import-how-to-undo = To undo it: { $command }
import-done-with-remarks = Import done. Every line went in, but check the remarks above.
import-nothing-to-read-back = ▲ Every line is in the cluster, but --read-back checked nothing: the files have no records and no images.
import-not-proven = ▲ Every line went in, but the check failed → see the details with -o json
import-nothing-to-import = Nothing was imported: the files hold no data.
import-nothing-imported = ▲ Nothing was imported. Problems: { $count } → correct them, and repeat the command
import-done-in-part = ▲ The import is incomplete. Problems: { $count } → correct them, and repeat the command; nothing goes in twice
import-dry-run-clean = Dry run: nothing was written. Items to write: { $changes } → to import them, repeat without --dry-run
import-dry-run-with-problems = ▲ Dry run: nothing was written. Items to write: { $changes }; problems: { $count } → correct them, or repeat without --dry-run to import the rest
import-dry-run = Dry run: nothing was written.
import-denied = Import stopped: { $why } → import with the role integration: plantao pki issue --name importacao --role integration --out . && plantao --cert importacao.crt --key importacao.key import …
import-unnamed-source = (no name)
import-source-on-time = The source { $name } is expected every { $every }; its last export is of { $last }.
import-source-late = ▲ The source { $name } is expected every { $every }, but its last export is of { $last } → check the export, and the job that imports it
import-source-ended = The source { $name } is not expected any more. Its data stay in the cluster.
import-more-imports = There are older imports: raise --limit.
import-undo-title = Import { $id } · { $source } · { $at }
import-staying = { $kind } that stay: { $ids }
import-ask-undo = Undo this import? Items that change: { $count }. [y/N]
import-undoing = undoing
import-nothing-to-undo = There is nothing to undo.
import-undone = The import is undone.
import-undone-but = The import is undone. Items that stay, for the reasons above: { $count }.
import-undone-in-part = ▲ Items that could not be undone: { $count } → repeat with a role that may change them, or correct them by hand
import-interrupted-run-stays = An earlier run was interrupted, and its items stay ({ $count }). To undo it after this one: { $command }
import-undo-interrupted = A part of the import may be undone already. To go on: { $command }
import-meaning =
    { $key ->
        [patient_id] patient's id
        [social_name] social name
        [cpf] CPF
        [birth_date] birth date
        [phone] telephone
        [email] e-mail
        [image_consent] consent to images
        [practitioner_id] professional's id
        [practitioner] professional
        [file_kind] kind of file
        [file_name] file name
        [media_type] media type
        [bytes] size
        [sha256] SHA-256
        [visit_id] booking's id
        [consent_id] consent's id
        [administrative] not clinical: reception reads it
       *[unlisted] { $key }
    }
import-field =
    { KEY($key) ->
        [birthDate] birth date
        [telecom] telephone or e-mail
        [identifier--CPF-] CPF
        [subject] patient
        [patient] patient
        [managingOrganization] unit
        [participant] participant
        [participant--Patient-] patient
        [participant--Practitioner-] professional
        [participant--Location-] room
        [dateTime] date
        [provision-period-end] end of validity
        [RRULE] rule of repetition
        [RECURRENCE-ID] original date of the occurrence
        [time] time
        [kind] kind
        [path] file
        [visit] booking
        [consent] consent
        [other-data] other data
       *[unlisted] { import-meaning }
    }
import-table-kind =
    { $key ->
        [organizations] units
        [practitioners] professionals
        [locations] rooms
        [appointments] agenda
        [images] files
       *[unlisted] { $key }
    }
import-status =
    { $key ->
        [booked] booked
        [confirmed] confirmed
        [arrived] arrived
        [closed] fulfilled
        [cancelled] cancelled
        [no_show] no-show
       *[unlisted] not known
    }
import-format =
    { $key ->
        [fhir] FHIR
        [csv] CSV
        [dicom] DICOM
        [pdf] PDF
        [archive] ZIP
        [other] other format
       *[unlisted] { $key }
    }
import-item-kind =
    { $key ->
        [patient] patients
        [record] records
        [consent] consents
        [appointment] bookings
        [block] blocks
        [image] images
        [document] documents
       *[unlisted] { $key }
    }
import-undo-step =
    { $key ->
        [withdrawn] withdrawn, because this import brought them
        [restored] restored to what they were
        [left_changed] stay, because staff or another import worked on them
        [left_revoked] stay revoked, as every revocation does
        [left_taken] stay, because their old slot or CPF is taken
        [left_denied] stay, because your role may not change them
       *[unlisted] { $key }
    }
import-source = source
import-updated = updated
import-problems-word = problems
import-in-file = in the file
import-finished = finished
import-unfinished = not finished
import-undone-word = undone
