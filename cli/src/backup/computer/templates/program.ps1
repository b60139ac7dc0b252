# {{O backup de @NAME@ no Plantão. A próxima instalação substitui este arquivo.|The backup of @NAME@ into Plantão. The next installation replaces this file.}}
$ErrorActionPreference = 'Stop'
$config = $PSScriptRoot
$dumps = Join-Path $config 'dumps'
$log = Join-Path $config 'backup.log'
$url = '@URL@'

$env:RESTIC_REPOSITORY = $env:RESTIC_PASSWORD = $env:RESTIC_PASSWORD_COMMAND = $null
$env:RESTIC_REPOSITORY_FILE = Join-Path $config 'repository'
$env:RESTIC_PASSWORD_FILE = Join-Path $config 'password'
$env:RESTIC_CACHE_DIR = Join-Path $config 'cache'
$env:NO_PROXY = '*'
$restic = Join-Path $config 'restic.exe'
$ca = Join-Path $config 'ca.pem'
$trust = @(if ([IO.File]::ReadAllText($ca).Trim()) { '--cacert', $ca })
# {{O certificado da página não tem lista de revogação que o Windows possa consultar.|The certificate of the page has no revocation list that Windows could fetch.}}
$page = @('-q', '--config', (Join-Path $config 'curl.conf'), '--ssl-no-revoke', '--globoff', '--silent', '--show-error', '--max-time', '60') + $trust
$page += '--retry', '5', '--retry-connrefused', '--header', 'Accept-Language: {{pt-BR|en}}'
# {{Só contam os backups da última instalação.|Only the backups of the last installation count.}}
$page += '--header', "Plantao-Installation: $([IO.File]::ReadAllText((Join-Path $config 'installation')).Trim())"
$pageUrl = $url
# {{Antes da versão 8.11, o curl do Windows ignora os endereços IP de um certificado. O da página também vale para localhost.|Before 8.11, the curl of Windows ignores the IP addresses in a certificate. That of the page names localhost too.}}
if ($trust) {
    $page += '--connect-to', 'localhost:443:@ADDRESS@'
    $pageUrl = 'https://localhost/restic/@NAME@/'
}
$post = '--request', 'POST', '--header', 'Content-Length: 0'
$reported = ''
$said = New-Object Collections.Generic.List[string]

@TOOLS@
function Write-Log($text) {
    Write-Host $text
    [IO.File]::AppendAllText($log, "$(Get-Date -Format s) $text`r`n")
}

# {{Executa um programa e diz se deu certo. Com Stop, o Windows PowerShell pararia na primeira linha de stderr.|Runs a program, and says whether it succeeded. With Stop, Windows PowerShell would end at the first line on stderr.}}
function Invoke-Tool($tool, [string[]]$arguments) {
    $ErrorActionPreference = 'Continue'
    $global:LASTEXITCODE = 1
    $said.Clear()
    & $tool @arguments 2>&1 | ForEach-Object { Write-Log "$_"; $said.Add("$_") }
    $global:LASTEXITCODE -eq 0
}

function Invoke-Restic([string[]]$arguments) {
    if (-not (Invoke-Tool $restic ($trust + $arguments))) { throw "restic $($arguments[0]): {{código de saída|exit code}} $LASTEXITCODE" }
}

# {{O restic insiste por minutos e mostra só o status HTTP; o curl mostra logo o motivo.|restic retries for minutes and shows only the HTTP status; curl shows the reason at once.}}
function Invoke-Page([string[]]$arguments, [string[]]$expected) {
    $ErrorActionPreference = 'Continue'
    $answer = Join-Path $config 'answer'
    $status = curl.exe @page --output $answer --write-out '%{http_code}' @arguments
    if ($LASTEXITCODE -ne 0) { throw "{{sem conexão com $url (curl: $LASTEXITCODE); confira a rede e a página da unidade|cannot reach $url (curl: $LASTEXITCODE); check the network and the page of the unit}}" }
    if ($expected -notcontains $status) { throw "HTTP ${status}: $([IO.File]::ReadAllText($answer))" }
    $status
}

function Initialize-Repository { if ((Invoke-Page "${pageUrl}config" '200', '404') -eq '404') { Invoke-Restic 'init' } }

function Test-Inside($path, [string[]]$folders) {
    $end = [IO.Path]::DirectorySeparatorChar
    [bool]($folders | Where-Object { "$path$end".StartsWith($_.Replace([char]'/', $end).TrimEnd($end) + $end, [StringComparison]::OrdinalIgnoreCase) })
}

# {{O restic guarda só o link, também de uma junção ou de um ponto de montagem. Ele avisa das pastas ilegíveis.|restic stores only the link, also of a junction or a mount point. It reports the folders that cannot be read.}}
function Find-OutwardLinks($folder, [string[]]$paths) {
    foreach ($item in Get-ChildItem -LiteralPath $folder -Force -ErrorAction SilentlyContinue) {
        if (($item.Attributes -band [IO.FileAttributes]::ReparsePoint) -and $item.LinkType) {
            $goal = "$(@($item.Target)[0])"
            $isKept = $goal -notmatch '^(\\\\\?\\)?Volume\{' -and (Test-Inside ([IO.Path]::GetFullPath([IO.Path]::Combine($folder, $goal))) $paths)
            if (-not $isKept) { $item.FullName }
        } elseif ($item.PSIsContainer) {
            Find-OutwardLinks $item.FullName $paths
        }
    }
}

function Get-Folder($name) {
    if (-not [IO.Path]::IsPathRooted($name) -or -not (Test-Path -LiteralPath $name -PathType Container)) {
        throw "{{a pasta $name não existe; conecte-a ou corrija sources.txt|the folder $name is missing; connect it, or correct sources.txt}}"
    }
    if ((Get-Item -LiteralPath $name -Force).LinkType) {
        throw "{{$name é um link, e o restic guardaria só o link; escreva a pasta de destino em sources.txt|$name is a link, and restic would store only the link; write its target into sources.txt}}"
    }
    if (-not (Get-ChildItem -LiteralPath $name -Recurse -File -Force -ErrorAction SilentlyContinue | Select-Object -First 1)) {
        throw "{{a pasta $name não tem arquivos; conecte-a ou corrija sources.txt|the folder $name has no files; connect it, or correct sources.txt}}"
    }
    $name
}

# {{Sem um desses direitos, o dump omite tabelas, gatilhos ou funções sem avisar. Um GRANT pode ter curingas no nome.|Without one of these rights, the dump silently omits tables, triggers or functions. A GRANT may have wildcards in its name.}}
function Get-LackingRights($name) {
    $ErrorActionPreference = 'Continue'
    $grants = & (Find-Tool mariadb, mysql) "--defaults-extra-file=$(Join-Path $config 'mariadb.cnf')" --batch --raw --skip-column-names '--execute=show grants' 2>$null
    if ($LASTEXITCODE -ne 0) { return }
    $rights = foreach ($grant in $grants) {
        if ($grant -cnotmatch '^GRANT ([A-Z_, ]+) ON `?([^`]+)`?\.(\*|`proc`) TO ') { continue }
        $granted, $database, $table = $Matches[1], $Matches[2], $Matches[3]
        if ($database -in '*', 'mysql' -and $granted -match 'SELECT') { 'PROC' }
        if ($table -eq '*' -and $name -like ($database -replace '(?<!\\)%', '*' -replace '(?<!\\)_', '?' -replace '\\')) { $granted }
    }
    'SELECT', 'SHOW VIEW', 'TRIGGER', 'EVENT', 'EXECUTE|ROUTINE|PROC' | Where-Object { "$rights" -notmatch "ALL PRIVILEGES|$_" } |
        ForEach-Object { $_ -replace 'EXECUTE.*', 'SELECT ON mysql.proc' }
}

# {{Cada programa grava o próprio arquivo, pois o > do PowerShell estraga dados binários.|Each program writes its own file, because the > of PowerShell damages binary data.}}
function Save-Dump($kind, $name, $folder) {
    New-Item -ItemType Directory -Path $folder | Out-Null
    [IO.File]::WriteAllText((Join-Path $folder 'name'), $name)
    $dump = Join-Path $folder 'dump'
    $failed = "{{o dump de $name falhou; confira o servidor, o nome e o acesso em $config|the dump of $name failed; check the server, the name, and the access in $config}}"
    if ($kind -eq 'postgres') {
        if (-not (Invoke-Tool (Find-Tool pg_dump) ('--no-password', '--format=custom', '--compress=0', "--file=$dump", "--dbname=$name"))) { throw $failed }
        $roles = '--no-password', '--roles-only', "--file=$(Join-Path $folder 'roles.sql')", "--database=$name"
        $tool = Find-Tool pg_dumpall
        if (-not ((Invoke-Tool $tool $roles) -or (Invoke-Tool $tool ($roles + '--no-role-passwords')))) { throw $failed }
        $hasData = @(& (Find-Tool pg_restore) --list $dump) -cmatch ' TABLE DATA '
    } elseif ($kind -eq 'mariadb') {
        $options = "--defaults-extra-file=$(Join-Path $config 'mariadb.cnf')", '--comments', '--max-allowed-packet=1G', '--single-transaction', '--routines', '--events', '--hex-blob'
        $lacking = @(Get-LackingRights $name) -join ', '
        if ($lacking) {
            $script:partialDump = "{{o snapshot não tem parte de $name, porque a conta de mariadb.cnf não tem estes direitos|the snapshot lacks a part of $name, because the account in mariadb.cnf lacks these rights}}: $lacking"
            Write-Log $script:partialDump
            $options += '--force'
        }
        if (-not ((Invoke-Tool (Find-Tool mariadb-dump, mysqldump) ($options + "--result-file=$dump", '--databases', $name)) -or $lacking)) { throw $failed }
        $hasData = (Select-String -LiteralPath $dump -Pattern '^CREATE TABLE' -Quiet) -and
            ((Get-Content -LiteralPath $dump -Tail 1) -match '^-- Dump completed')
    } else {
        $report = Join-Path $folder 'log'
        # {{Se o gbak abre o arquivo sozinho, tranca o programa da clínica do lado de fora. Ele só faz isso quando nenhum servidor responde.|If gbak opens the file itself, it locks the clinic's software out. It does so only if no server answers.}}
        foreach ($database in @(if ($name -notmatch '^[^:]{2,}:') { "localhost:$name" }) + $name) {
            Remove-Item -LiteralPath $report -ErrorAction SilentlyContinue
            $isDumped = Invoke-Tool (Find-Tool gbak) ('-backup_database', '-verify', '-y', $report, $database, $dump)
            $lines = @($said) + @(Get-Content -LiteralPath $report -Tail 20 -ErrorAction SilentlyContinue)
            if ($isDumped -or -not ($lines -match 'Unable to complete network request')) { break }
        }
        if (-not $isDumped) {
            Get-Content -LiteralPath $report -Tail 5 -ErrorAction SilentlyContinue | ForEach-Object { Write-Log $_ }
            throw $failed
        }
        $hasData = Select-String -LiteralPath $report -Pattern 'writing data for table' -Quiet
    }
    if (-not $hasData) { throw "{{o dump de $name está vazio ou incompleto; confira se este é o banco de dados certo|the dump of $name is empty or incomplete; check that this is the right database}}" }
}

function Remove-Dumps { if (Test-Path -LiteralPath $dumps) { Remove-Item -LiteralPath $dumps -Recurse -Force } }

function Save-Snapshot([string[]]$options) {
    . (Join-Path $config 'settings.ps1')
    Initialize-Repository
    # {{Neste endereço, um snapshot só conta depois do aviso de que é completo.|At this address, a snapshot counts only once it is reported as complete.}}
    $null = Invoke-Page "${pageUrl}reported/config" '200'
    $script:reported = 'reported/'
    $env:RESTIC_REPOSITORY_FILE = Join-Path $config 'repository.reported'
    $script:partialDump = $null
    Remove-Dumps
    New-Item -ItemType Directory -Path $dumps | Out-Null
    Copy-Item -LiteralPath (Join-Path $config 'sources.txt') -Destination $dumps
    $paths, $accepted, $count = @($dumps), @(), 0
    foreach ($line in [IO.File]::ReadAllLines((Join-Path $dumps 'sources.txt')) -notmatch '^\s*(#|$)') {
        if ($line -cnotmatch '^(folder|postgres|mariadb|firebird|omit) .') { throw "{{esta linha de sources.txt não foi entendida|this line of sources.txt is not understood}}: $line" }
        $kind, $name = $line -split ' ', 2
        if ($kind -eq 'omit') { $accepted += $name; continue }
        if ($kind -eq 'folder') { $paths += Get-Folder $name } else { Save-Dump $kind $name (Join-Path $dumps "$count-$kind") }
        $count++
    }
    if ($count -eq 0) { throw '{{não há nada para o backup; preencha sources.txt|there is nothing to back up; fill in sources.txt}}' }
    $list = Join-Path $config 'paths'
    [IO.File]::WriteAllLines($list, [string[]]$paths)
    Invoke-Restic 'unlock', '--quiet'
    # {{O VSS deixa ler arquivos abertos. O código 3 (arquivos ilegíveis) também é uma falha.|VSS lets restic read open files. Exit code 3 (unreadable files) is a failure too.}}
    Invoke-Restic (@('backup', '--use-fs-snapshot', '--host', '@NAME@', '--files-from-verbatim', $list) + $options)
    $id = $said | ForEach-Object { if ($_ -match '^snapshot ([0-9a-f]+) saved') { $Matches[1] } } | Select-Object -Last 1
    if (-not $id) { throw '{{o restic não informou o id do snapshot|restic did not print the id of its snapshot}}' }
    # {{Sem a cópia de sombra, o restic lê os arquivos abertos como estão, e termina com 0.|Without the shadow copy, restic reads open files as they are, and ends with 0.}}
    $omissions = @($said | ForEach-Object { if ($_ -match 'failed to create snapshot(?: for \[?(\w:))?') { "shadow-copy $($Matches[1])".Trim() } })
    $omissions += @($paths | ForEach-Object { Find-OutwardLinks $_ $paths })
    $omissions = @($omissions | Where-Object { -not (Test-Inside $_ $accepted) } | Select-Object -Unique)
    $omissions | ForEach-Object { Write-Log "{{fica de fora|left out}}: $_; {{para aceitar isso, acrescente esta linha a|to accept that, add this line to}} sources.txt: omit $_" }
    if ($omissions) { throw '{{o snapshot está incompleto; inclua o destino de cada link com uma linha folder, ou conserte a cópia de sombra|the snapshot is incomplete; add the target of each link with a line folder, or repair the shadow copy}}' }
    if ($script:partialDump) { throw $script:partialDump }
    $null = Invoke-Page ($post + "${pageUrl}reported/complete/$id") '200'
    [IO.File]::WriteAllText((Join-Path $config 'complete'), $id)
}

# {{Toda falha é avisada à rede. A resposta explica uma cota cheia, um disco cheio ou uma conta vencida.|The network hears of every failure. Its answer explains a full quota, a full disk or an expired account.}}
function Start-Backup([string[]]$options) {
    try { $lock = [IO.File]::Open((Join-Path $config 'lock'), 'OpenOrCreate', 'Write', 'None') }
    catch { throw '{{outro backup está em andamento; espere o fim dele|another backup is running; wait for its end}}' }
    try {
        if ((Test-Path -LiteralPath $log) -and (Get-Item -LiteralPath $log).Length -gt 1MB) { Move-Item -LiteralPath $log -Destination "$log.old" -Force }
        Save-Snapshot $options
    } catch {
        $null = Invoke-Tool curl.exe ($page + $post + "$pageUrl${reported}failed")
        throw "{{O BACKUP FALHOU|THE BACKUP FAILED}}: $_"
    } finally {
        Remove-Dumps
        $lock.Dispose()
    }
}

# {{O Agendador de Tarefas não repete um programa por causa do código de saída.|The Task Scheduler does not repeat a program because of its exit code.}}
function Start-Scheduled {
    for ($start = 1; $start -lt @STARTS@; $start++) {
        try { return Start-Backup @() } catch { Write-Log "{{erro|error}}: $_" }
        Start-Sleep -Seconds @PAUSE@
    }
    Start-Backup @()
}

$rest = @($args | Select-Object -Skip 1)
try {
    switch ("$($args[0])") {
        'backup' { Start-Backup @() }
        'scheduled' { Start-Scheduled }
        'init' { Initialize-Repository }
        # {{Uma página da versão 0.4.0 responde 404.|A page of version 0.4.0 answers 404.}}
        'installed' { Initialize-Repository; $null = Invoke-Page ($post + "${pageUrl}installed") '200', '404' }
        'repair' {
            Invoke-Restic 'unlock'
            if (@(& $restic help) -match '^ *repair ') { Invoke-Restic 'repair', 'index', '--read-all-packs' }
            else { Invoke-Restic 'rebuild-index', '--read-all-packs' }
            Start-Backup '--force'
        }
        'restore' {
            $complete = Join-Path $config 'complete'
            if (-not (Test-Path -LiteralPath $complete)) { throw '{{esta instalação ainda não fez um backup completo; escolha um snapshot com|this installation has made no complete backup yet; choose a snapshot with}}: restic snapshots' }
            Invoke-Restic (@('restore', [IO.File]::ReadAllText($complete), '--no-lock') + $rest)
        }
        'restic' {
            & $restic @trust @rest
            exit $LASTEXITCODE
        }
        default { throw '{{use um destes|use one of}}: backup, repair, restore --target {{PASTA|FOLDER}}, restic snapshots' }
    }
} catch {
    Write-Log "{{erro|error}}: $_"
    exit 1
}
exit 0
