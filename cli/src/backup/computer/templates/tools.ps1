# {{Os instaladores dos bancos de dados não põem seus programas no PATH.|The installers of the databases do not put their programs on the PATH.}}
function Find-Tool([string[]]$names) {
    $folders = foreach ($root in $env:ProgramFiles, ${env:ProgramFiles(x86)}) {
        if (-not $root) { continue }
        foreach ($pattern in 'PostgreSQL\*\bin', 'MariaDB*\bin', 'MySQL\*\bin', 'Firebird\*', 'Firebird\*\bin') {
            Get-Item (Join-Path $root $pattern) -ErrorAction SilentlyContinue | Sort-Object CreationTime -Descending
        }
    }
    # {{Entre duas versões, vale a que está em execução.|Of two versions, the one that runs comes first.}}
    $running = @(Get-Process firebird, fbserver, postgres, mariadbd, mysqld -ErrorAction SilentlyContinue | Where-Object Path | ForEach-Object { Split-Path $_.Path })
    $folders = @($folders | Where-Object { $running -contains $_.FullName }) + @($folders | Where-Object { $_ })
    foreach ($name in $names) {
        $places = @("$name.exe") + @($folders | ForEach-Object { Join-Path $_.FullName "$name.exe" })
        $found = Get-Command $places -ErrorAction SilentlyContinue | Select-Object -First 1
        if ($found) { return $found.Source }
    }
    throw "{{falta o programa $($names[0]).exe; ponha a pasta dele no PATH|the program $($names[0]).exe is missing; put its folder on the PATH}}"
}
