# {{Instala o backup de @NAME@ no Plantão. Execute como administrador:
#   powershell -ExecutionPolicy Bypass -File ARQUIVO.ps1
# Precisa do restic.exe (0.14 ou mais novo), no PATH ou ao lado deste arquivo, e do curl.exe do Windows.
# Este arquivo contém senhas: apague-o depois.|Installs the backup of @NAME@ into Plantão. Run it as administrator:
#   powershell -ExecutionPolicy Bypass -File FILE.ps1
# It needs restic.exe (0.14 or newer), on the PATH or beside this file, and the curl.exe of Windows.
# This file contains passwords: delete it afterwards.}}
#Requires -Version 5.1
#Requires -RunAsAdministrator
$ErrorActionPreference = 'Stop'

# ==================== {{O QUE ENTRA NO BACKUP|WHAT TO BACK UP}} ====================
# {{Escreva uma linha para cada item, sem aspas, logo abaixo da linha $sources:|Write one line for each item, without quotes, right below the line $sources:}}
#   folder C:\Clinica\Exames
#   postgres clinica
#   mariadb clinica
#   firebird localhost:C:\Clinica\DADOS.FDB
#   omit C:\Clinica\Exames\Atalho    {{(um link que pode ficar de fora)|(a link that may be left out)}}
# {{Sem nenhuma linha, o computador mantém a lista que já tem.
# O backup roda como SYSTEM, que não vê unidades mapeadas: escreva \\servidor\pasta.|Without any line, the computer keeps the list that it has.
# The backup runs as SYSTEM, which sees no mapped drives: write \\server\share.}}
$sources = @'
@SOURCES@
'@
# =========================================================

$task = 'plantao-protect-@NAME@'
# {{Em ProgramData, qualquer usuário poderia criar esta pasta antes, e depois trocar o que SYSTEM executa.|In ProgramData, any user could create this folder first, and later replace what SYSTEM runs.}}
$config = Join-Path $env:ProgramFiles 'plantao-protect\@NAME@'
$program = Join-Path $config 'protect.ps1'
$list = Join-Path $config 'sources.txt'

function Save($file, $text) { [IO.File]::WriteAllText((Join-Path $config $file), $text) }

# {{O Windows PowerShell só lê um script como UTF-8 se ele começa com o BOM.|Windows PowerShell reads a script as UTF-8 only if it begins with the BOM.}}
function Save-Script($file, $text) { [IO.File]::WriteAllText((Join-Path $config $file), $text, [Text.Encoding]::UTF8) }

$wanted = @($sources -split '\r?\n' -match '^[a-z]')
$installed = @(if (Test-Path -LiteralPath $list) { [IO.File]::ReadAllLines($list) -match '^[a-z]' })
if (-not ($wanted + $installed)) {
    throw '{{não há nada para o backup; preencha O QUE ENTRA NO BACKUP, no começo deste script, e repita|there is nothing to back up; fill in WHAT TO BACK UP at the top of this script, and repeat}}'
}
$own = Join-Path $config 'restic.exe'
$restic = Get-Command (Join-Path $PSScriptRoot 'restic.exe'), restic.exe, $own -ErrorAction SilentlyContinue | Select-Object -First 1
if (-not $restic -or -not (Get-Command curl.exe -ErrorAction SilentlyContinue)) {
    throw '{{falta o restic.exe ou o curl.exe; instale-o e repita|restic.exe or curl.exe is missing; install it, and repeat}}'
}

New-Item -ItemType Directory -Force -Path $config | Out-Null
# {{Só SYSTEM e Administradores. Os SIDs valem em qualquer idioma do Windows.|Only SYSTEM and Administrators. The SIDs work in every language of Windows.}}
icacls.exe $config /inheritance:r /grant:r '*S-1-5-18:(OI)(CI)F' '*S-1-5-32-544:(OI)(CI)F' | Out-Null
if ($LASTEXITCODE -ne 0) { throw "{{não foi possível restringir o acesso a $config; nenhuma senha foi gravada|cannot restrict the access to $config; no password was written}}" }
if ($restic.Source -ne $own) { Copy-Item -LiteralPath $restic.Source -Destination $own -Force }

Save 'repository' '@REPOSITORY@'
Save 'repository.reported' '@REPOSITORY@reported/'
Save 'password' '@PASSWORD@'
Save 'curl.conf' 'user = "@NAME@:@ACCOUNT_PASSWORD@"'
if (-not (Test-Path -LiteralPath (Join-Path $config 'installation'))) { Save 'installation' "$([guid]::NewGuid())" }
Save 'ca.pem' @'
@CA_PEM@
'@
if ($wanted) {
    $installed | Where-Object { $wanted -notcontains $_ -and $_ -notmatch '^omit ' } | ForEach-Object { Write-Warning "{{sai do backup|no longer backed up}}: $_" }
    [IO.File]::WriteAllLines($list, [string[]]$wanted)
}
if (-not (Test-Path -LiteralPath (Join-Path $config 'settings.ps1'))) {
    Save-Script 'settings.ps1' @'
# {{Como chegar aos bancos de dados. O acesso ao MariaDB fica em mariadb.cnf.|How to reach the databases. The access to MariaDB is in mariadb.cnf.}}
$env:PGUSER = 'postgres'
#$env:PGPASSWORD = '...'
$env:ISC_USER = 'SYSDBA'
#$env:ISC_PASSWORD = '...'
#$env:PATH += ';D:\PostgreSQL\bin'
'@
}
if (-not (Test-Path -LiteralPath (Join-Path $config 'mariadb.cnf'))) {
    Save 'mariadb.cnf' "[client]`r`nuser=root`r`n#password=`"...`"`r`n"
}
Save-Script 'protect.ps1' @'
@PROGRAM@
'@

$shell = Join-Path $env:SystemRoot 'System32\WindowsPowerShell\v1.0\powershell.exe'
$action = New-ScheduledTaskAction -Execute $shell -Argument "-NoProfile -NonInteractive -ExecutionPolicy Bypass -File `"$program`" scheduled"
$trigger = New-ScheduledTaskTrigger @TRIGGER@
$settings = New-ScheduledTaskSettingsSet -StartWhenAvailable -AllowStartIfOnBatteries -DontStopIfGoingOnBatteries -MultipleInstances IgnoreNew
$principal = New-ScheduledTaskPrincipal -UserId 'S-1-5-18' -LogonType ServiceAccount -RunLevel Highest
Register-ScheduledTask -TaskName $task -Action $action -Trigger $trigger -Settings $settings -Principal $principal -Force | Out-Null

& $program installed
if ($LASTEXITCODE -ne 0) { exit 1 }
Write-Host "{{Instalado. O backup inclui|Installed. The backup covers}} (${list}):"
[IO.File]::ReadAllLines($list) | ForEach-Object { Write-Host "  $_" }
Write-Host "{{Escreva as senhas dos bancos de dados em settings.ps1 e mariadb.cnf, em $config.|Write the passwords of the databases into settings.ps1 and mariadb.cnf, in $config.}}"
Start-ScheduledTask -TaskName $task
Write-Host '{{O primeiro backup começou. Se ele falhar, é repetido algumas vezes.|The first backup has begun. If it fails, it is repeated a few times.}}'
Write-Host "{{O log fica em|Its log is}} $(Join-Path $config 'backup.log')"
Write-Host '{{Agora apague este script, pois ele contém as senhas.|Now delete this script, because it contains the passwords.}}'
