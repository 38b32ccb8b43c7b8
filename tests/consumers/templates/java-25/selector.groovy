new File(System.getenv('JAVA_HOME_25') ?: '', 'bin/javac').canExecute()
