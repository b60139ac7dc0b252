# {{Restaura o backup de @NAME@ em um computador vazio. Instale antes o restic.exe e os servidores de banco de dados.
# Execute como administrador. Este arquivo contém senhas: apague-o depois.
#
#   powershell -ExecutionPolicy Bypass -File ARQUIVO.ps1    os dois últimos passos abaixo, com o último snapshot completo
#   ... ARQUIVO.ps1 snapshots           lista os snapshots; depois de um ransomware, gere este script com --at
#   ... ARQUIVO.ps1 files [SNAPSHOT]    restaura as pastas e os dumps em .\plantao-restore-@NAME@, ou em -Target PASTA
#   ... ARQUIVO.ps1 databases           carrega esses dumps; um banco de dados que já existe fica como está
#
# Defina antes as senhas dos servidores: $env:PGPASSWORD, $env:MYSQL_PWD, $env:ISC_PASSWORD.|Restores the backup of @NAME@ on an empty computer. Install restic.exe and the database servers first.
# Run it as administrator. This file contains passwords: delete it afterwards.
#
#   powershell -ExecutionPolicy Bypass -File FILE.ps1    the last two steps below, with the last complete snapshot
#   ... FILE.ps1 snapshots           lists the snapshots; after ransomware, print this script with --at
#   ... FILE.ps1 files [SNAPSHOT]    restores folders and dumps into .\plantao-restore-@NAME@, or into -Target FOLDER
#   ... FILE.ps1 databases           loads those dumps; a database that exists already stays as it is
#
# First set the passwords of the servers: $env:PGPASSWORD, $env:MYSQL_PWD, $env:ISC_PASSWORD.}}
#Requires -Version 5.1
#Requires -RunAsAdministrator
param(
    [ValidateSet('all', 'snapshots', 'files', 'databases')][string]$Step = 'all',
    [string]$Snapshot = 'latest',
    [string]$Target = 'plantao-restore-@NAME@'
)
$ErrorActionPreference = 'Stop'
$Target = $ExecutionContext.SessionState.Path.GetUnresolvedProviderPathFromPSPath($Target)
$env:PATH += [IO.Path]::PathSeparator + $PSScriptRoot
if (-not $env:PGUSER) { $env:PGUSER = 'postgres' }
if (-not $env:ISC_USER) { $env:ISC_USER = 'SYSDBA' }
$pem = @'
@CA_PEM@
'@

@TOOLS@
function Invoke-Tool([string[]]$names, [string[]]$arguments) {
    & (Find-Tool $names) @arguments
    if ($LASTEXITCODE -ne 0) { throw "$($names[0]): {{código de saída|exit code}} $LASTEXITCODE" }
}

# {{Com --no-lock, o restic só lê, e por isso funciona mesmo sem a maioria dos nós.|With --no-lock, restic only reads, so it works without a majority of the nodes too.}}
function Invoke-Restic([string[]]$arguments) {
    $ca = [IO.Path]::GetTempFileName()
    try {
        [IO.File]::WriteAllText($ca, $pem)
        $env:RESTIC_REPOSITORY_FILE = $env:RESTIC_PASSWORD_FILE = $env:RESTIC_PASSWORD_COMMAND = $null
        $env:RESTIC_REPOSITORY = '@REPOSITORY@'
        $env:RESTIC_PASSWORD = '@PASSWORD@'
        $env:NO_PROXY = '*'
        Invoke-Tool restic (@('--no-lock') + @(if ($pem.Trim()) { '--cacert', $ca }) + $arguments)
    } finally {
        $env:RESTIC_REPOSITORY = $env:RESTIC_PASSWORD = $null
        Remove-Item -LiteralPath $ca
    }
}

# {{O latest do restic segue o relógio do computador, e aceita um snapshot incompleto.|restic's latest goes by the computer's clock, and takes an incomplete snapshot too.}}
function Restore-Files {
    if ('@INCOMPLETE@') { Write-Warning '{{estes snapshots são mais novos, mas incompletos|these snapshots are newer, but incomplete}}: @INCOMPLETE@; {{para restaurar um deles|to restore one of them}}: files SNAPSHOT' }
    if ($Snapshot -eq 'latest') { $Snapshot = '@COMPLETE@' }
    if (-not $Snapshot) { throw '{{nenhum snapshot é completo; indique um pelo id|no snapshot is complete; name one by its id}}' }
    if ((Test-Path -LiteralPath $Target) -and (Get-ChildItem -LiteralPath $Target -Force)) {
        throw "{{$Target já tem arquivos; apague essa pasta ou escolha outra com -Target|$Target has files already; delete that folder, or choose another with -Target}}"
    }
    New-Item -ItemType Directory -Force -Path $Target | Out-Null
    Invoke-Tool icacls ($Target, '/inheritance:r', '/grant:r', '*S-1-5-18:(OI)(CI)F', '*S-1-5-32-544:(OI)(CI)F') | Out-Null
    Invoke-Restic 'restore', $Snapshot, '--target', $Target, '--verify'
    Write-Host "{{As pastas estão em $Target, com seus caminhos completos. Confira-as, copie-as para o lugar e confira as permissões.|The folders are in $Target, under their whole paths. Check them, copy them into place, and check their permissions.}}"
}

function Invoke-Postgres($argument) { Invoke-Tool psql ('--no-psqlrc', '--quiet', '--no-align', '--tuples-only', '--dbname=postgres', $argument) }

function Invoke-Mariadb($query) { Invoke-Tool mariadb, mysql ('--user=root', '--batch', '--raw', '--skip-column-names', "--execute=$query") }

function Test-Firebird($name, $statement) {
    $ErrorActionPreference = 'Continue'
    $statement | & (Find-Tool isql) -quiet -bail $name 2>&1 | Out-Null
    $LASTEXITCODE -eq 0
}

# {{O banco postgres sempre existe, e só conta se tem tabelas.|The database postgres always exists, and counts only if it has tables.}}
function Test-Database($kind, $name) {
    if ($kind -eq 'mariadb') { return @(Invoke-Mariadb 'show databases') -contains $name }
    if ($kind -eq 'firebird') { return [IO.File]::Exists(($name -replace '^localhost:')) -or (Test-Firebird $name 'quit;') }
    if ($name -ceq 'postgres') { return [bool](Invoke-Postgres '--command=select 1 from pg_stat_user_tables limit 1') }
    @(Invoke-Postgres '--command=select datname from pg_database') -ccontains $name
}

# {{Cada Import- que falha remove o que fez.|Each Import- that fails removes what it has made.}}
function Import-Postgres($name, $folder, $dump) {
    # {{Os usuários que este servidor já tem mantêm suas senhas.|The roles that this server has already keep their passwords.}}
    $has = Invoke-Postgres '--command=select quote_ident(rolname) from pg_roles'
    $roles = Join-Path $folder 'new-roles.sql'
    $lines = [IO.File]::ReadAllLines((Join-Path $folder 'roles.sql')) | Where-Object { -not ($_ -match '^\w+ ROLE ([^ ;]+)' -and $has -ccontains $Matches[1]) }
    [IO.File]::WriteAllLines($roles, [string[]]$lines)
    Invoke-Postgres "--file=$roles" | Out-Null
    if ($name -ceq 'postgres') { return Invoke-Tool pg_restore ('--single-transaction', '--no-tablespaces', '--dbname=postgres', $dump) }
    try { Invoke-Tool pg_restore ('--create', '--exit-on-error', '--no-tablespaces', '--dbname=postgres', $dump) }
    catch {
        Invoke-Tool dropdb ('--if-exists', $name)
        throw
    }
}

function Import-Mariadb($name, $folder, $dump) {
    # {{No dump, um valor binário tem o dobro do tamanho.|In the dump, a binary value has twice its size.}}
    $limit, $errors = (Invoke-Mariadb 'select @@global.max_allowed_packet'), (Join-Path $folder 'errors')
    Invoke-Mariadb 'set global max_allowed_packet = 1073741824'
    # {{Um pipe do PowerShell mudaria a codificação do dump.|A pipe of PowerShell would change the encoding of the dump.}}
    $client = Start-Process (Find-Tool mariadb, mysql) -ArgumentList '--user=root', '--binary-mode', '--max-allowed-packet=1G' -RedirectStandardInput $dump -RedirectStandardError $errors -NoNewWindow -Wait -PassThru
    Invoke-Mariadb "set global max_allowed_packet = $limit"
    if ($client.ExitCode -ne 0) {
        Invoke-Mariadb ('drop database if exists `' + $name.Replace('`', '``') + '`')
        # {{O comando que falhou tem dados de pacientes.|The statement that failed has patients' data.}}
        throw "mariadb: $(@(Get-Content -LiteralPath $errors) -cmatch '^ERROR [0-9]' -replace " near '.*" | Select-Object -Last 1)"
    }
    Write-Host '{{O dump não tem os usuários do MariaDB. Crie de novo o usuário do programa da clínica.|The dump has no users of MariaDB. Create the user of the clinic''s software again.}}'
}

function Import-Firebird($name, $folder, $dump) {
    $report = Join-Path $folder 'load.log'
    Remove-Item -LiteralPath $report -ErrorAction SilentlyContinue
    try { Invoke-Tool gbak ('-create_database', '-verify', '-y', $report, $dump, $name) }
    catch {
        Get-Content -LiteralPath $report -Tail 5 | Write-Host
        if (Select-String -LiteralPath $report -Pattern 'created database' -Quiet) { $null = Test-Firebird $name 'drop database;' }
        throw
    }
    Write-Host '{{O dump não tem os usuários do Firebird. Crie de novo o usuário do programa da clínica.|The dump has no users of Firebird. Create the user of the clinic''s software again.}}'
}

function Import-Dump($kind, $name, $folder) {
    $begun, $loaded = (Join-Path $folder 'begun'), (Join-Path $folder 'loaded')
    if (-not (Test-Database $kind $name)) {
        Remove-Item -LiteralPath $loaded -ErrorAction SilentlyContinue
        [IO.File]::WriteAllText($begun, '')
        & "Import-$kind" $name $folder (Join-Path $folder 'dump')
        Move-Item -LiteralPath $begun -Destination $loaded
    } elseif (Test-Path -LiteralPath $begun) {
        throw "{{$name pode ser o resto de uma carga interrompida; se for, apague esse banco de dados|$name may be the rest of a load that was interrupted; if so, drop that database}}"
    } elseif (-not (Test-Path -LiteralPath $loaded)) {
        throw "{{$name já existe, e fica como está|$name exists already, and stays as it is}}"
    }
}

function Restore-Databases {
    $dumps = Get-ChildItem -LiteralPath $Target -Force -Recurse -Directory -Filter dumps -ErrorAction SilentlyContinue |
        Where-Object { $_.Parent.Name -eq '@NAME@' -and $_.Parent.Parent.Name -eq 'plantao-protect' } | Select-Object -First 1
    if (-not $dumps) { throw "{{$Target não tem a pasta dos dumps; restaure antes os arquivos de um snapshot feito pelo script de backup|$Target has no folder of dumps; first restore the files of a snapshot that the backup script made}}" }
    $failed = $false
    foreach ($folder in Get-ChildItem -LiteralPath $dumps.FullName -Directory) {
        $kind = ($folder.Name -split '-')[1]
        if ($kind -notin 'postgres', 'mariadb', 'firebird') { continue }
        $name = [IO.File]::ReadAllText((Join-Path $folder.FullName 'name'))
        try {
            Import-Dump $kind $name $folder.FullName
            Write-Host "{{carregado|loaded}}: $kind $name"
        } catch {
            Write-Warning "{{NÃO carregado|NOT loaded}}: $kind $name ($($folder.FullName)): $_"
            $failed = $true
        }
    }
    if ($failed) { throw '{{há bancos de dados não carregados; corrija a causa e repita o passo databases|some databases are not loaded; correct the cause, and repeat the step databases}}' }
    Write-Host "{{Ao terminar, apague este script e os dumps|When you are done, delete this script and the dumps}}: $($dumps.FullName)"
}

if ($Step -in 'all', 'snapshots') { Invoke-Restic 'snapshots' }
if ($Step -in 'all', 'files') { Restore-Files }
if ($Step -in 'all', 'databases') { Restore-Databases }
