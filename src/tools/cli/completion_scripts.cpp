#include "tools/cli/completion_scripts.h"

namespace dkron::cli {
namespace {

constexpr char kBash[] =
    R"script(# bash completion V2 for dkron                                -*- shell-script -*-

# Asks dkron itself: it prints one candidate a line, a tab and its description behind it, and at
# last a colon and a number, where 4 means that files are no candidates.
__start_dkron() {
    local current=${COMP_WORDS[COMP_CWORD]} line width=0 files=yes
    local -a names=() texts=() words=()
    # Bash splits words at ":" and "=", as in --api-addr=host:8080.
    local word previous=
    for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
        if [[ -n $previous && ($word == [:=] || $previous == [:=]) ]]; then
            words[-1]+=$word
        else
            words+=("$word")
        fi
        previous=$word
    done
    [[ $previous == = ]] && words[-1]=${words[-1]%=}
    while IFS= read -r line; do
        case $line in
            :4) files=no ;;
            :*) ;;
            *)
                names+=("${line%%$'\t'*}")
                texts+=("$([[ $line == *$'\t'* ]] && printf '%s' "${line#*$'\t'}")")
                ((${#names[-1]} > width)) && width=${#names[-1]}
                ;;
        esac
    done < <("${COMP_WORDS[0]}" %ask% "${words[@]}" "$current" 2>/dev/null)
    COMPREPLY=("${names[@]}")
    local i
    # A description may only be shown while there is a choice: a single candidate is inserted.
    if ((${#names[@]} > 1)); then
        for i in "${!names[@]}"; do
            [[ -n ${texts[i]} ]] || continue
            printf -v "COMPREPLY[$i]" '%-*s  (%s)' "$width" "${names[i]}" "${texts[i]}"
        done
    fi
    [[ $files == no ]] && compopt +o default 2>/dev/null
    return 0
}
complete -o default -o nosort -F __start_dkron dkron 2>/dev/null ||
    complete -o default -F __start_dkron dkron
)script";

constexpr char kZsh[] = R"script(#compdef dkron
compdef _dkron dkron

# Asks dkron itself, see `dkron completion bash`.
_dkron() {
    local -a candidates
    local line name files=yes
    local answer="$(${words[1]} %ask% "${(@)words[2,CURRENT-1]}" "${words[CURRENT]}" 2>/dev/null)"
    for line in "${(@f)answer}"; do
        case $line in
            :4) files=no ;;
            :*|'') ;;
            *$'\t'*)
                name=${line%%$'\t'*}
                candidates+=("${name//:/\\:}:${line#*$'\t'}")
                ;;
            *) candidates+=("${line//:/\\:}") ;;
        esac
    done
    if ((${#candidates})); then
        _describe dkron candidates
    elif [[ $files == yes ]]; then
        _files
    fi
}

# Not when it is sourced.
if [ "$funcstack[1]" = _dkron ]; then
    _dkron
fi
)script";

constexpr char kFish[] =
    R"script(# fish completion for dkron                                -*- shell-script -*-

# Asks dkron itself, see `dkron completion bash`.
function __dkron_ask
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    $words[1] %ask% $words[2..-1] "$current" 2>/dev/null
end

function __dkron_candidates
    set -l lines (__dkron_ask)
    string match -v -r '^:\d+$' -- $lines
    if not contains -- :4 $lines
        __fish_complete_path (commandline -ct)
    end
end

complete -c dkron -e
complete -c dkron -f -a '(__dkron_candidates)'
)script";

constexpr char kPowershell[] =
    R"script(# powershell completion for dkron                                -*- shell-script -*-

# Asks dkron itself, see `dkron completion bash`.
Register-ArgumentCompleter -Native -CommandName 'dkron' -ScriptBlock {
    param($WordToComplete, $CommandAst, $CursorPosition)
    $Words = @($CommandAst.CommandElements |
        Where-Object { $_.Extent.EndOffset -lt $CursorPosition } | ForEach-Object { $_.ToString() })
    $Program = $Words[0]
    $Before = @($Words | Select-Object -Skip 1)
    # An empty argument gets lost on its way to a program, unless it is quoted.
    $Current = if ($WordToComplete -eq '') { '""' } else { $WordToComplete }
    $Lines = & $Program %ask% @Before $Current 2>$null
    $Lines | Where-Object { $_ -notmatch '^:\d+$' } | ForEach-Object {
        $Name, $Text = $_ -split "`t", 2
        if (-not $Text) { $Text = $Name }
        [System.Management.Automation.CompletionResult]::new($Name, $Name, 'ParameterValue', $Text)
    }
}
)script";

}  // namespace

const ShellScript kShellScripts[kShells] = {
    {"bash",
     "To load completions in the current shell:\n\n\tsource <(dkron completion bash)\n\nTo load "
     "them in every new shell:\n\n"
     "\tdkron completion bash > /etc/bash_completion.d/dkron",
     kBash},
    {"fish",
     "To load completions in the current shell:\n\n\tdkron completion fish | source\n\nTo load "
     "them in every new shell:\n\n"
     "\tdkron completion fish > ~/.config/fish/completions/dkron.fish",
     kFish},
    {"powershell",
     "To load completions in the current shell:\n\n\tdkron completion powershell | Out-String | "
     "Invoke-Expression\n\n"
     "To load them in every new shell, add that line to your profile.",
     kPowershell},
    {"zsh",
     "To load completions in the current shell:\n\n\tsource <(dkron completion zsh)\n\nTo load "
     "them in every new shell:\n\n"
     "\tdkron completion zsh > \"${fpath[1]}/_dkron\"\n\n"
     "If completion is not enabled yet, add this to ~/.zshrc: autoload -U compinit; compinit",
     kZsh},
};

}  // namespace dkron::cli
