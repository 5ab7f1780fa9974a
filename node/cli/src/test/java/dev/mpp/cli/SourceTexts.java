package dev.mpp.cli;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * Reads the string constants, concatenations and {@code MppCommand} values of the product's Java
 * sources.
 */
final class SourceTexts {
  /** Stands for an operand whose value is known only at run time. */
  static final String VALUE = "%s";

  /** One text, and the name of the file that contains it. */
  record Text(String file, String value) {}

  private SourceTexts() {}

  /** Returns the texts that contain the word, from the main sources below the directories. */
  static List<Text> findContaining(String word, List<Path> directories) throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path directory : directories) {
      try (Stream<Path> tree = Files.walk(directory)) {
        for (Path file : tree.filter(SourceTexts::isMainSource).toList()) {
          if (Files.readString(file).contains(word.strip())) {
            files.add(file);
          }
        }
      }
    }
    List<Text> texts = new ArrayList<>();
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager manager =
        compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var sources = manager.getJavaFileObjectsFromPaths(files);
      var task = (JavacTask) compiler.getTask(null, manager, null, null, null, sources);
      for (CompilationUnitTree unit : task.parse()) {
        String file = unit.getSourceFile().getName().replaceFirst(".*/", "");
        readTexts(unit).stream()
            .filter(text -> text.contains(word))
            .forEach(text -> texts.add(new Text(file, text)));
      }
    }
    return texts;
  }

  private static boolean isMainSource(Path file) {
    return file.toString().contains("/src/main/java/") && file.toString().endsWith(".java");
  }

  private static List<String> readTexts(CompilationUnitTree unit) {
    List<String> texts = new ArrayList<>();
    new TreeScanner<@Nullable Void, @Nullable Void>() {
      @Override
      public @Nullable Void scan(@Nullable Tree tree, @Nullable Void unused) {
        if (tree instanceof MethodInvocationTree call
            && call.getMethodSelect().toString().matches("(MppCommand\\.)?(mpp|forServer)")
            && call.getArguments().getFirst() instanceof LiteralTree) {
          texts.add(
              "mpp " + String.join(" ", call.getArguments().stream().map(this::join).toList()));
        }
        if (tree != null
            && (tree.getKind() == Tree.Kind.PLUS || tree.getKind() == Tree.Kind.STRING_LITERAL)) {
          texts.add(join((ExpressionTree) tree));
          return null;
        }
        return super.scan(tree, unused);
      }

      private String join(ExpressionTree tree) {
        if (tree instanceof BinaryTree sum && sum.getKind() == Tree.Kind.PLUS) {
          return join(sum.getLeftOperand()) + join(sum.getRightOperand());
        }
        if (tree instanceof LiteralTree literal) {
          return String.valueOf(literal.getValue());
        }
        scan(tree, null);
        return VALUE;
      }
    }.scan(unit, null);
    return texts;
  }
}
