# Asks the program for the words that may stand at the cursor.
function __proconsul_candidates
    set --local --export COMP_LINE (commandline --current-process --cut-at-cursor | string trim --left)
    '/usr/bin/proconsul'
end

complete -f -c proconsul -a '(__proconsul_candidates)'
