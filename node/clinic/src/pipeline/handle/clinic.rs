//! Requests for a clinic's daily work: agendas, charts, files, and the directory of units, professionals and rooms.
